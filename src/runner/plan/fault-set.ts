/** Decides which faults a run has: those that are supported, and that the system tolerates or the user has named. */
import { isThirdParty, isUnmanaged, ownsNodes } from '../../base/deployment-facts.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Fault, Schedule } from '../../nemesis/fault.ts';
import {
  FAULT_KINDS,
  type FaultKind,
  findFaultCaveat,
  getShapeSpec,
  KINDS,
  shapeNames,
} from '../../nemesis/kinds.ts';
import { type FaultChoice, formatNemesis, parseNemesis } from '../../nemesis/nemesis.ts';
import { partitionBySupport, type SelectedFaults } from '../../nemesis/support.ts';
import {
  declaresDurability,
  findDataLocation,
  findMode,
  type PlanContext,
} from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

export interface FaultSet extends SelectedFaults {
  /** The `--nemesis` arguments that select these faults. */
  readonly words: readonly string[];
  /** Whether it has every default kind, so that the run also has the other faults of a plain one. */
  readonly hasDefaults: boolean;
}

type Request = Pick<PlanRequest, 'mode' | 'expect' | 'membership'>;

/** The default kinds of faults. Those that the runtime does not support are listed as skipped. */
export const DEFAULT_NEMESIS = ['partition', 'pause', 'kill', 'disconnect', 'messages'] as const;

/** The default faults for a single durable node. */
const SINGLE_NODE_NEMESIS = ['pause:all', 'kill:all'] as const;

/** The shapes that depend on the state of the services run in a Compose project only if the user names them. */
const STATEFUL_SHAPES: ReadonlySet<string> = new Set(['leader', 'rolling', 'restart']);

/** Returns the faults that `words` name, or else the default ones. */
export function selectFaults(
  words: readonly string[] | undefined,
  request: Request,
  nodes: readonly NodeName[],
  context: PlanContext,
): FaultSet {
  const { capabilities, services, subject } = context;
  const isVolatile = subject.volatile ?? findDataLocation(request.mode, context) === 'memory';
  const defaults = listDefaults(context, nodes, isVolatile);
  const supported = defaults.filter((word) => capabilities[getKind(word)] === true);
  const named = parseNemesis(words ?? supported).map((choice) =>
    // Some shapes of a supported kind may still be forbidden on Kubernetes.
    words === undefined && services?.kubernetes ? { ...choice, asked: false } : choice,
  );
  const skipped = words === undefined ? listUnsupportedDefaults(context, defaults) : [];
  // The user's own nodes may not come back from a crash of all, and a user who has not named `kill` without a shape expects none.
  const mayCrashAll =
    ownsNodes(context) && named.some(({ kind, shapesNamed }) => kind === 'kill' && !shapesNamed);
  const mayAdd = ({ kind, shape }: Pick<Fault, 'kind' | 'shape'>): boolean =>
    mayCrashAll || KINDS[kind].needsDurability?.(shape, false) !== true;
  const choices = named.flatMap((choice): FaultChoice | [] => {
    const { kind, shapesNamed, asked } = choice;
    if (kind === 'member' && !asked && request.membership === false) return [];
    // A kill would erase the only copy of the data. Unless the subject forbids it, the user may still name it, and gets a warning.
    const isOnlyCopy = kind === 'kill' && isVolatile && nodes.length === 1;
    const reason = asked ? undefined : explainUnnamed(kind, isOnlyCopy, context);
    if (reason !== undefined && capabilities[kind] === true) {
      skipped.push({ kind, reason: `${reason}; it runs only if --nemesis names it` });
      return [];
    }
    if (shapesNamed || (isOnlyCopy && subject.volatile === true)) return choice;
    // The usual shapes of a kill spare one node.
    if (kind === 'kill' && nodes.length === 1) return { ...choice, shapes: ['all'] };
    const tolerated = listCandidates(kind, context).filter(
      (shape) =>
        explainIntolerance({ kind, shape }, request, context) === undefined &&
        (choice.shapes.includes(shape) || mayAdd({ kind, shape })),
    );
    return { ...choice, shapes: tolerated.length > 0 ? tolerated : listUsual(choice, context) };
  });
  const selected = partitionBySupport(choices, nodes, capabilities, isThirdParty(subject.target));
  const isBare = (word: string): boolean =>
    named.some(({ kind, shapesNamed, swarm }) => kind === word && !shapesNamed && !swarm);
  return {
    usable: selected.usable,
    skipped: [...skipped, ...selected.skipped],
    words: formatNemesis(named),
    hasDefaults: words === undefined || supported.every(isBare),
  };
}

/**
 * Returns every fault that the system promises to tolerate. The kinds in `named` replace the default of all kinds, and a
 * shape that the user named is kept even without that promise.
 */
export function selectToleratedFaults(
  request: Request,
  nodes: readonly NodeName[],
  context: PlanContext,
  named: readonly FaultChoice[] = [],
): SelectedFaults {
  const { capabilities, services, subject } = context;
  const skipped: Schedule['skipped'][number][] = [];
  const all = FAULT_KINDS.filter(
    (kind) =>
      shapeNames(kind).length > 0 && (KINDS[kind].needs !== 'controllers' || services?.kubernetes),
  ).map((kind) => ({ kind, shapes: [], shapesNamed: false, asked: false }));
  const choices = (named.length > 0 ? named : all).flatMap((choice): FaultChoice | [] => {
    const { kind, shapesNamed, asked } = choice;
    if (shapesNamed) return choice;
    const shapes = listCandidates(kind, context);
    const byReason = Map.groupBy(shapes, (shape) =>
      explainIntolerance({ kind, shape }, request, context),
    );
    const tolerated = byReason.get(undefined);
    if (tolerated === undefined && asked) return choice;
    if (capabilities[kind] !== true) return { ...choice, shapes };
    for (const [reason, list] of byReason)
      if (reason !== undefined)
        skipped.push({
          kind,
          reason: list.length < shapes.length ? `${list.join(', ')}: ${reason}` : reason,
        });
    return tolerated === undefined ? [] : { ...choice, shapes: tolerated };
  });
  const supported = partitionBySupport(choices, nodes, capabilities, isThirdParty(subject.target));
  return { usable: supported.usable, skipped: [...supported.skipped, ...skipped] };
}

/** Leaves out the shapes that are never drawn, so that they are not reported as skipped in every run. */
function listCandidates(kind: FaultKind, context: PlanContext): string[] {
  const shapes = shapeNames(kind).filter((shape) => !getShapeSpec({ kind, shape })?.neverDrawn);
  return listUsual({ shapes }, context);
}

function listUsual({ shapes }: Pick<FaultChoice, 'shapes'>, { services }: PlanContext): string[] {
  return shapes.filter((shape) => services === undefined || !STATEFUL_SHAPES.has(shape));
}

/** Returns the reason why the system need not survive a fault, if there is one. */
function explainIntolerance(
  fault: Pick<Fault, 'kind' | 'shape'>,
  request: Request,
  context: PlanContext,
): string | undefined {
  const { kind, shape } = fault;
  const { target } = context.subject;
  const risk = explainRestartRisk(kind, context) ?? KINDS[kind].explainExclusion?.(target, shape);
  if (risk !== undefined) return risk;
  const needsDurability = KINDS[kind].needsDurability?.(shape, isThirdParty(target));
  if (needsDurability && !declaresDurability(request.mode, context))
    return `${target.name} does not declare that its data survives on disk`;
  // With --expect, the user names the guarantee. What a Compose project promises depends on its configuration.
  if (request.expect !== undefined || context.services !== undefined) return undefined;
  const mode = findMode(request.mode, context);
  return mode && findFaultCaveat(mode, fault);
}

/** Returns the reason why `all`, `swarm` and the defaults leave out a kind, if there is one. */
function explainUnnamed(
  kind: FaultKind,
  isOnlyCopy: boolean,
  context: PlanContext,
): string | undefined {
  const isExternal = isThirdParty(context.subject.target);
  if (isExternal && isOnlyCopy) return 'the only node keeps its data in memory';
  if (isExternal && KINDS[kind].needs === 'faultPoints') return 'this is a third-party system';
  return explainRestartRisk(kind, context);
}

function explainRestartRisk(
  kind: FaultKind,
  { subject, services }: PlanContext,
): string | undefined {
  const { existing, volatile = [], withoutVolume = [] } = services?.kubernetes ?? {};
  const replacesPods = KINDS[kind].needs === 'controllers';
  if (replacesPods && volatile.length > 0) return `${volatile[0]} has no persistent volume`;
  if (kind === 'kill' && withoutVolume.length > 0)
    return `${withoutVolume[0]} has no writable volume, so a restart would erase its data`;
  return existing && (replacesPods || kind === 'kill') ? subject.target.restartHazard : undefined;
}

function listUnsupportedDefaults(
  context: PlanContext,
  defaults: readonly string[],
): Schedule['skipped'][number][] {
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
