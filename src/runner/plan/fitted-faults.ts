/** Selects the faults of `--nemesis fitted`: those that can be injected, and that the system promises to tolerate. */
import {
  FAULT_KINDS,
  findFaultCaveat,
  getShapeSpec,
  KINDS,
  shapeNames,
} from '../../nemesis/kinds.ts';
import type { Mode } from '../../base/mode.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Fault, FaultKind, Schedule } from '../../nemesis/fault.ts';
import { partitionBySupport, type SelectedFaults } from '../../nemesis/support.ts';
import type { FaultChoice } from '../../nemesis/nemesis.ts';
import { declaresDurability, findMode, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';
import { isThirdParty } from '../../base/deployment-facts.ts';

/**
 * Returns the faults to draw from. The kinds in `named` replace the default of all kinds, and a shape that the user
 * named is kept even if the system does not promise to tolerate it.
 */
export function selectFittedFaults(
  named: readonly FaultChoice[],
  request: Pick<PlanRequest, 'mode' | 'expect'>,
  nodes: readonly NodeName[],
  context: PlanContext,
): SelectedFaults {
  // With --expect, the user names the guarantee. What a Compose project promises depends on its configuration.
  const mode =
    request.expect === undefined && context.services === undefined
      ? findMode(request.mode, context)
      : undefined;
  const isDurable = declaresDurability(request.mode, context);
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
      explainExclusion({ kind, shape }, mode, isDurable, context),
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
  const external = isThirdParty(context.subject.target);
  const supported = partitionBySupport(choices, nodes, context.capabilities, external);
  return { usable: supported.usable, skipped: [...supported.skipped, ...skipped] };
}

/** Leaves out the shapes that are never drawn, so that they are not reported as skipped in every run. */
function isCandidate(
  { kind, shape }: Pick<Fault, 'kind' | 'shape'>,
  { services }: PlanContext,
): boolean {
  if (getShapeSpec({ kind, shape })?.neverDrawn) return false;
  return services === undefined || !['leader', 'rolling', 'restart'].includes(shape);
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
  isDurable: boolean,
  context: PlanContext,
): string | undefined {
  const { kind, shape } = fault;
  const { target } = context.subject;
  const risk = explainRestartRisk(kind, context) ?? KINDS[kind].explainExclusion?.(target);
  if (risk !== undefined) return risk;
  const needsDurability = KINDS[kind].needsDurability?.(shape, isThirdParty(target));
  if (needsDurability && !isDurable)
    return `${target.name} does not declare that its data survives on disk`;
  return mode && findFaultCaveat(mode, fault);
}
