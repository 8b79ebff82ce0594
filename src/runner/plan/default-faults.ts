/** Selects the faults of the default schedule: those that `--nemesis` names or the injected bugs need, or else the usual ones. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type FaultKind, KINDS } from '../../nemesis/kinds.ts';
import { type FaultChoice, formatNemesis, parseNemesis } from '../../nemesis/nemesis.ts';
import type { GeneratorOptions } from '../../nemesis/schedules/generators.ts';
import { partitionBySupport, type SelectedFaults } from '../../nemesis/support.ts';
import { explainRestartRisk } from './fitted-faults.ts';
import { type FaultPlanning, findDataLocation, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';
import type { InjectableBug } from './subject.ts';
import { isThirdParty, isUnmanaged } from '../../base/deployment-facts.ts';

/** The default kinds of faults. Those that the runtime does not support are listed as skipped. */
export const DEFAULT_NEMESIS = ['partition', 'pause', 'kill', 'disconnect', 'messages'] as const;

/** The default faults for a single durable node. */
const SINGLE_NODE_NEMESIS = ['pause:all', 'kill:all'] as const;

/** Also returns the `--nemesis` arguments that select the same faults, and the supported kinds before any is left out for time. */
export function selectDefaultFaults(
  names: readonly string[] | undefined,
  { mode }: PlanRequest,
  nodes: readonly NodeName[],
  { context, bugs, random }: FaultPlanning,
  options: GeneratorOptions,
): SelectedFaults & { readonly words: readonly string[]; readonly wanted: readonly FaultChoice[] } {
  const isVolatile = context.subject.volatile ?? findDataLocation(mode, context) === 'memory';
  const defaults = listDefaults(context, nodes, isVolatile);
  // A kill would erase the only copy of the data. Unless the subject forbids it, the user may still name it, and gets a warning.
  const isSpared = ({ kind, asked }: FaultChoice): boolean =>
    kind === 'kill' &&
    isVolatile &&
    nodes.length === 1 &&
    (!asked || context.subject.volatile === true);
  const all =
    names === undefined
      ? defaultMix(bugs, context, defaults)
      : parseNemesis(names).map((each) => (isSpared(each) ? each : adaptToSingleNode(each, nodes)));
  const mix = names === undefined ? fitToDuration(all, options, random) : all;
  const support = { ...context.capabilities, ...disableUnnamed(all, context, isSpared) };
  const select = (choices: readonly FaultChoice[]): SelectedFaults =>
    partitionBySupport(
      context.services === undefined ? choices : choices.map(forServices),
      nodes,
      support,
      options.external,
    );
  const optional = all.filter(({ swarm }) => !swarm).map((each) => ({ ...each, asked: false }));
  const { usable, skipped } = select(mix);
  const isUsual = names === undefined && bugs.every(({ run }) => run?.nemesis === undefined);
  return {
    usable,
    skipped: [...(isUsual ? listUnsupportedDefaults(context, defaults) : []), ...skipped],
    words: formatNemesis(mix),
    wanted: select(optional).usable,
  };
}

/**
 * Returns the kinds of faults that run only if the user names them, each with the reason. Disk and clock faults are among
 * them so that `all` and `swarm` keep their schedules.
 */
function disableUnnamed(
  mix: readonly FaultChoice[],
  context: PlanContext,
  isSpared: (choice: FaultChoice) => boolean,
): Record<string, string> {
  const reasons: Record<string, string> = {};
  const isExternal = isThirdParty(context.subject.target);
  for (const choice of mix.filter(({ asked }) => !asked)) {
    const { kind } = choice;
    const risk =
      isExternal && isSpared(choice)
        ? 'the only node keeps its data in memory'
        : explainRestartRisk(kind, context);
    if (risk !== undefined && context.capabilities[kind] === true)
      reasons[kind] = `${risk}; it runs only if --nemesis names it`;
    if (KINDS[kind].needs === 'faultPoints' && isExternal)
      reasons[kind] = 'on a third-party system, it runs only if --nemesis names it';
  }
  return reasons;
}

/** In a Compose project, the shapes that depend on the state of the services run only if the user names them. */
function forServices(choice: FaultChoice): FaultChoice {
  const shapes = choice.shapes.filter((shape) => shape !== 'leader' && shape !== 'rolling');
  return choice.shapesNamed ? choice : { ...choice, shapes };
}

/** Keeps only as many kinds of faults as fit into the run, given that each must outlast a failover. */
function fitToDuration(
  mix: FaultChoice[],
  { durationNs, failoverNs }: GeneratorOptions,
  random: Random,
): FaultChoice[] {
  if (!failoverNs || durationNs === undefined) return mix;
  const maxKinds = Math.max(1, Math.floor(durationNs / (2.5 * failoverNs)));
  const selectedKinds = random.split('kinds').shuffle(mix).slice(0, maxKinds);
  return mix.filter((choice) => selectedKinds.includes(choice));
}

/** The usual shapes of a kill spare one node, so the only node of a cluster needs the shape `all`. */
function adaptToSingleNode(choice: FaultChoice, nodes: readonly NodeName[]): FaultChoice {
  const isDefaultKill = choice.kind === 'kill' && !choice.shapesNamed;
  return isDefaultKill && nodes.length === 1 ? { ...choice, shapes: ['all'] } : choice;
}

/** Returns the faults that the injected bugs need, or else the supported default kinds. */
function defaultMix(
  bugs: readonly InjectableBug[],
  context: PlanContext,
  defaults: readonly string[],
): FaultChoice[] {
  const requiredFaults = bugs.flatMap(({ run }) =>
    run?.nemesis === undefined ? [] : [run.nemesis],
  );
  if (requiredFaults.length > 0) {
    const faultNames = requiredFaults.filter((text) => text !== 'none');
    return parseNemesis(faultNames.length === 0 ? ['none'] : faultNames);
  }
  const kinds = defaults.filter((word) => context.capabilities[getKind(word)] === true);
  const choices = parseNemesis(kinds.length === 0 ? ['none'] : kinds);
  // Some shapes of a supported kind may still be forbidden on Kubernetes.
  return context.services?.kubernetes
    ? choices.map((each) => ({ ...each, asked: false }))
    : choices;
}

function listUnsupportedDefaults(
  context: PlanContext,
  defaults: readonly string[],
): SelectedFaults['skipped'] {
  // The user knows that a system which hermes does not start gets no faults.
  if (isUnmanaged(context)) return [];
  return defaults.map(getKind).flatMap((kind) => {
    const reason = context.capabilities[kind];
    // No runtime can alter the messages of a target that does not describe them.
    const isApplicable = kind !== 'messages' || context.subject.target.frames !== undefined;
    return typeof reason === 'string' && isApplicable ? { kind, reason } : [];
  });
}

/** Returns the default faults as `--nemesis` words, whether or not the runtime supports them. */
function listDefaults(
  { services, extensions }: PlanContext,
  nodes: readonly NodeName[],
  isVolatile: boolean,
): readonly string[] {
  const defaults =
    nodes.length > 1
      ? DEFAULT_NEMESIS.filter((kind) =>
          extensions.every((each) => each.defaultKinds?.includes(kind) ?? true),
        )
      : isVolatile
        ? ['pause:all']
        : SINGLE_NODE_NEMESIS;
  if (services?.kubernetes === undefined) return defaults;
  return [...defaults.filter((word) => /^(?:partition|pause|kill)/.test(word)), 'delete'];
}

function getKind(word: string): FaultKind {
  return word.split(':', 1)[0] as FaultKind;
}
