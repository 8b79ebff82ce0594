/** Decides whether a run crashes its nodes at their disk operations, and with which faults. */
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { KILL_THEN_POWER } from '../../nemesis/kinds.ts';
import { type FaultChoice, formatChoice, parseNemesis } from '../../nemesis/nemesis.ts';
import type { SelectedFaults } from '../../nemesis/support.ts';
import { selectToleratedFaults } from './fault-set.ts';
import {
  declaresDurability,
  type FaultPlanning,
  findMode,
  type PlanContext,
} from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

const KINDS = ['kill', 'power'];
const SHAPES = ['one', 'all'];

/** Returns the crashes of the disk operations among the episodes, or their obstacle. Only `power` mounts the disks that show the operations. */
export function planDiskCrashes(
  usable: readonly FaultChoice[],
  request: PlanRequest,
  context: PlanContext,
): readonly FaultChoice[] | string {
  const { capabilities, system } = context;
  if (capabilities.power !== true) return capabilities.power;
  if (!declaresDurability(request.mode, context))
    return `${system} does not declare that its data is on disk`;
  const crashes = usable.filter(isSuitable);
  const power = crashes.filter(({ kind }) => kind === 'power');
  if (power.length === 0) return 'try --nemesis steps';
  return mayMix(request, context) ? crashes : power;
}

/** Returns the crashes of `--nemesis steps` that the user named, or else those that the system promises to tolerate. */
export function selectDiskCrashes(
  named: readonly FaultChoice[],
  request: PlanRequest,
  nodes: readonly NodeName[],
  { context, random }: FaultPlanning,
): SelectedFaults {
  const { capabilities } = context;
  if (capabilities.power !== true)
    throw new UserError(
      `--nemesis steps is not supported here: ${capabilities.power}.`,
      'It needs the file system that also injects power losses; hermes doctor shows whether this machine supports it.',
    );
  const other = named.find((choice) => !isSuitable(choice));
  if (other !== undefined)
    throw new UserError(
      `--nemesis steps cannot use ${formatChoice(other)}.`,
      'Choose among kill and power, in the shapes one and all.',
    );
  const select = (choices: readonly FaultChoice[]): SelectedFaults =>
    selectToleratedFaults(request, nodes, context, choices);
  const isDurable = declaresDurability(request.mode, context);
  const kinds = parseNemesis(isDurable ? KINDS : ['kill']);
  const selected = select(
    named.length > 0 ? named : kinds.map((choice) => ({ ...choice, asked: false })),
  );
  const { usable } = selected;
  // The reasons why other shapes are skipped do not matter, because they would not be drawn.
  const skipped = selected.skipped.filter(({ kind }) => !usable.some((each) => each.kind === kind));
  if (named.length > 0) return { usable, skipped };
  // A run without faults would test nothing, so it has them all, together with their caveats.
  if (usable.length === 0) {
    const shapes = isDurable ? SHAPES : ['one'];
    const possible = isDurable && nodes.length === 1 ? ['all'] : shapes;
    return select(kinds.map((choice) => ({ ...choice, shapes: possible, shapesNamed: true })));
  }
  const isMixed = mayMix(request, context);
  return { usable: isMixed ? usable : [random.split('crashes').pick(usable)], skipped };
}

function isSuitable({ kind, shapes, shapesNamed }: FaultChoice): boolean {
  return KINDS.includes(kind) && (!shapesNamed || shapes.every((shape) => SHAPES.includes(shape)));
}

export function mayMix({ mode, expect }: PlanRequest, context: PlanContext): boolean {
  const caveat = findMode(mode, context)?.faultCaveats?.[KILL_THEN_POWER];
  return caveat === undefined || expect !== undefined;
}
