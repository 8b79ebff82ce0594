/** Selects the faults of `--nemesis steps`. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { KILL_THEN_POWER } from '../../nemesis/kinds.ts';
import { type FaultChoice, formatChoice, parseNemesis } from '../../nemesis/nemesis.ts';
import type { SelectedFaults } from '../../nemesis/support.ts';
import { selectFittedFaults } from './fitted-faults.ts';
import { declaresDurability, findMode, type PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

const KINDS = ['kill', 'power'];
const SHAPES = ['one', 'all'];

/** Returns the crashes that the user named, or else those that the system promises to tolerate. */
export function selectStepFaults(
  named: readonly FaultChoice[],
  request: PlanRequest,
  nodes: readonly NodeName[],
  context: PlanContext,
  random: Random,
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
    selectFittedFaults(choices, request, nodes, context);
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
  const caveat = findMode(request.mode, context)?.faultCaveats?.[KILL_THEN_POWER];
  const isMixed = caveat === undefined || request.expect !== undefined;
  return { usable: isMixed ? usable : [random.split('crashes').pick(usable)], skipped };
}

function isSuitable({ kind, shapes, shapesNamed }: FaultChoice): boolean {
  return KINDS.includes(kind) && (!shapesNamed || shapes.every((shape) => SHAPES.includes(shape)));
}
