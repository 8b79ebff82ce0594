/** Expands the path to a state into single steps and removes those that are not needed to reach it. */
import type { Space, StepTaken } from './space.ts';

/** Returns the steps that connect a sequence of consecutive states. */
export function stepsAlong(space: Space, states: readonly Uint32Array[]): StepTaken[] {
  const taken: StepTaken[] = [];
  let at: Uint32Array = space.initial;
  for (const wanted of states.slice(1)) {
    const found = space
      .steps(at)
      .find(({ next }) => equal(space.canonical(space.settle(next)), wanted));
    if (found === undefined)
      throw new Error('A state on the path is not a successor of the previous state');
    taken.push(found.step);
    at = found.next;
    for (let more = quiet(space, at); more !== undefined; more = quiet(space, at)) {
      taken.push(more.step);
      at = more.next;
    }
  }
  return taken;
}

/** Finds a delivery that changes only the set of in-flight messages. */
function quiet(space: Space, state: Uint32Array): ReturnType<Space['steps']>[number] | undefined {
  const settled = space.settle(state);
  if (equal(settled, state)) return undefined;
  return space.steps(state).find(({ next }) => equal(space.settle(next), settled));
}

/** Removes steps, from last to first, as long as the final state still violates the invariant. */
export function shortest(
  space: Space,
  steps: readonly StepTaken[],
  bad: (state: Uint32Array) => boolean,
): readonly StepTaken[] {
  let kept = steps;
  for (let i = steps.length - 1; i >= 0; i--) {
    const without = kept.toSpliced(i, 1);
    const end = endOf(space, without);
    if (end !== undefined && bad(end)) kept = without;
  }
  return kept;
}

/** Returns the state after these steps, or undefined if one of them is disabled. */
function endOf(space: Space, steps: readonly StepTaken[]): Uint32Array | undefined {
  let at: Uint32Array | undefined = space.initial;
  for (const step of steps) at = at && space.again(at, step);
  return at;
}

function equal(a: Uint32Array, b: Uint32Array): boolean {
  return a.every((x, i) => x === b[i]);
}
