/** Expands the path to a state into single steps and removes those that are not needed to reach it. */
import type { Space, ExploredStep } from './space.ts';

/** Returns the steps that connect a sequence of consecutive states. */
export function stepsAlong(space: Space, states: readonly Uint32Array[]): ExploredStep[] {
  const taken: ExploredStep[] = [];
  let at: Uint32Array = space.initial;
  for (const target of states.slice(1)) {
    const found = space
      .steps(at)
      .find(({ next }) => equal(space.canonical(space.settle(next)), target));
    if (found === undefined)
      throw new Error('A state on the path is not a successor of the previous state');
    taken.push(found.step);
    at = found.next;
    for (
      let silent = findSilentStep(space, at);
      silent !== undefined;
      silent = findSilentStep(space, at)
    ) {
      taken.push(silent.step);
      at = silent.next;
    }
  }
  return taken;
}

/** Finds a delivery that changes only the set of in-flight messages. */
function findSilentStep(
  space: Space,
  state: Uint32Array,
): ReturnType<Space['steps']>[number] | undefined {
  const settled = space.settle(state);
  if (equal(settled, state)) return undefined;
  return space.steps(state).find(({ next }) => equal(space.settle(next), settled));
}

/** Removes steps, from last to first, as long as the final state still violates the invariant. */
export function shrinkPath(
  space: Space,
  steps: readonly ExploredStep[],
  violates: (state: Uint32Array) => boolean,
): readonly ExploredStep[] {
  let kept = steps;
  for (let i = steps.length - 1; i >= 0; i--) {
    const without = kept.toSpliced(i, 1);
    const end = applySteps(space, without);
    if (end !== undefined && violates(end)) kept = without;
  }
  return kept;
}

/** Returns the state after these steps, or undefined if one of them is disabled. */
function applySteps(space: Space, steps: readonly ExploredStep[]): Uint32Array | undefined {
  let at: Uint32Array | undefined = space.initial;
  for (const step of steps) at = at && space.again(at, step);
  return at;
}

function equal(a: Uint32Array, b: Uint32Array): boolean {
  return a.every((x, i) => x === b[i]);
}
