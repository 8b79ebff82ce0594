/** Selects the faults of `--nemesis fitted`: those that can be injected, and that the system promises to tolerate. */
import { findFaultCaveat, type Mode } from '../../base/mode.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Fault, FaultKind, Schedule } from '../nemesis/fault.ts';
import { partitionBySupport } from '../nemesis/fault-schedule.ts';
import { FAULT_KINDS, KINDS, shapeNames } from '../nemesis/kinds.ts';
import type { FaultChoice } from '../nemesis/nemesis.ts';
import type { Target } from '../target.ts';
import { findMode, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

/** The word in `--nemesis` that selects fitted schedules. */
export const FITTED = 'fitted';
/** The word that selects schedules in which the same faults follow each other on one node. */
export const COMBINED = 'combined';
/** The word that selects schedules which inject each of the same faults in turn. */
export const SWEEP = 'sweep';

export interface FittedFaults {
  readonly usable: readonly FaultChoice[];
  readonly skipped: Schedule['skipped'];
}

/** The faults that lose data unless it is on disk, by kind or shape. */
const NEEDS_DURABILITY: ReadonlySet<string> = new Set(['kill:all', 'partition:restart', 'power']);

/**
 * Returns the faults to draw from. The kinds in `named` replace the default of all kinds, and a shape that the user
 * named is kept even if the system does not promise to tolerate it.
 */
export function selectFittedFaults(
  named: readonly FaultChoice[],
  request: Pick<PlanRequest, 'mode' | 'expect'>,
  nodes: readonly NodeName[],
  context: PlanContext,
): FittedFaults {
  // With --expect, the user names the guarantee. What a Compose project promises depends on its configuration.
  const mode =
    (request.expect ?? context.services) === undefined
      ? findMode(request.mode, context)
      : undefined;
  const skipped: Schedule['skipped'][number][] = [];
  const drawable = FAULT_KINDS.filter(
    (kind) =>
      shapeNames(kind).length > 0 &&
      (KINDS[kind].needs !== 'controllers' || context.services?.kubernetes),
  );
  const all = drawable.map((kind) => ({ kind, shapes: [], shapesNamed: false, asked: false }));
  const choices = (named.length > 0 ? named : all).flatMap((choice): FaultChoice[] => {
    const { kind, shapesNamed, asked } = choice;
    if (shapesNamed) return [choice];
    const shapes = shapeNames(kind).filter((shape) => isCandidate({ kind, shape }, context));
    const byReason = Map.groupBy(shapes, (shape) =>
      explainExclusion({ kind, shape }, mode, context),
    );
    const tolerated = byReason.get(undefined);
    if (tolerated === undefined && asked) return [choice];
    for (const [reason, list] of byReason)
      if (reason !== undefined && context.capabilities[kind] === true)
        skipped.push({
          kind,
          reason: list.length < shapes.length ? `${list.join(', ')}: ${reason}` : reason,
        });
    if (tolerated === undefined && context.capabilities[kind] === true) return [];
    return [{ ...choice, shapes: tolerated ?? shapes }];
  });
  const external = context.subject.target.faults === undefined;
  const supported = partitionBySupport(choices, nodes, context.capabilities, { external });
  return { usable: supported.usable, skipped: [...supported.skipped, ...skipped] };
}

/** Leaves out the shapes that are never drawn, so that they are not reported as skipped in every run. */
function isCandidate(
  { kind, shape }: Pick<Fault, 'kind' | 'shape'>,
  { services }: PlanContext,
): boolean {
  // Few systems claim to survive the loss of directory entries, because common file systems keep them.
  if (kind === 'power' && shape === 'entries') return false;
  // Drawing this shape would change the schedules of existing seeds.
  if (kind === 'kill' && shape === 'leader') return false;
  return services === undefined || !['leader', 'rolling', 'restart'].includes(shape);
}

/** A deadline that a process computes from its moved clock is wrong for the kernel, which no real clock error causes. */
export function distortsWaits({
  faults,
  monotonicJumps,
}: Pick<Target, 'faults' | 'monotonicJumps'>): boolean {
  return faults === undefined && monotonicJumps !== true;
}

/** Returns the reason why a kind of fault restarts these pods only if the user names it, if there is one. */
export function explainRestartRisk(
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

function explainExclusion(
  fault: Pick<Fault, 'kind' | 'shape'>,
  mode: Mode | undefined,
  context: PlanContext,
): string | undefined {
  const { kind, shape } = fault;
  const { target } = context.subject;
  const risk = explainRestartRisk(kind, context);
  if (risk !== undefined) return risk;
  if (kind === 'corrupt' && target.detectsCorruption !== true)
    return `${target.name} does not promise to detect damaged files`;
  if (kind === 'clock' && distortsWaits(target))
    return `moving its clock may distort the timed waits of ${target.name}; name the fault to inject it anyway`;
  const needsDurability =
    NEEDS_DURABILITY.has(kind) ||
    NEEDS_DURABILITY.has(`${kind}:${shape}`) ||
    (kind === 'disk' && target.faults === undefined && shape !== 'slow');
  if (needsDurability && target.survives?.data !== 'disk')
    return `${target.name} does not declare that its data survives on disk`;
  return mode && findFaultCaveat(mode, fault);
}
