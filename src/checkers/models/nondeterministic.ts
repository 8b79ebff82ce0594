/** Converts a model with several next states to an ordinary one, whose state is the set of possible states. */
import type { Model, NondeterministicModel } from '../checker.ts';

export function determinize(model: Model | NondeterministicModel): Model {
  if (!('nondeterministic' in model) || !model.nondeterministic) return model as Model;
  const powerset: Model<readonly unknown[]> = {
    name: model.name,
    init: [model.init],
    ...(model.partition && { partition: (op) => model.partition?.(op) }),
    // A read can rule out some of the possible states.
    traits: () => ({ pure: false }),
    key: (states) => JSON.stringify(states.map((s) => `${model.key(s)}`).toSorted()),
    step(states, op, result) {
      const next = states.flatMap((s) => {
        const successors = model.step(s, op, result) ?? [];
        if (Array.isArray(successors)) return successors as readonly unknown[];
        throw new TypeError(
          `step() of the nondeterministic model ${model.name} must return an array`,
        );
      });
      return next.length === 0
        ? undefined
        : [...new Map(next.map((s) => [model.key(s), s])).values()];
    },
  };
  return powerset as Model;
}
