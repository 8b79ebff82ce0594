/**
 * Symmetry reduction: of the states that differ only by a permutation of interchangeable node ids, only one is
 * explored.
 *
 * The image of a state under a permutation is derived by replaying steps, not by rewriting its bytes. Every interned
 * value was first reached from a known state by some input, so its image is the result of applying the image of that
 * input to the image of that state. This works for any state machine that treats node ids symmetrically, and throws for
 * one that does not.
 */
import type { NodeId } from '../../base/operation.ts';
import { minusOnes } from '../../base/int-list.ts';
import type { NodeInput } from '../protocols/model/model.ts';
import type { Ghosts } from './ghosts.ts';
import type { Origin, Machines, Transition } from './machines.ts';
import type { Endpoints } from './endpoints.ts';

/** The new id of each node. */
export type Permutation = readonly NodeId[];

interface Parts {
  readonly machines: Machines;
  readonly endpoints: Endpoints;
  readonly ghosts: Ghosts;
  /** Returns the id of the environment state with node ids permuted. */
  environment(id: number, to: Permutation): number;
}

export class Symmetry {
  readonly #images: readonly PermutationImage[];
  readonly #best: Uint32Array;
  readonly #other: Uint32Array;

  constructor(parts: Parts, nodes: number, symmetricGroups: readonly (readonly NodeId[])[]) {
    const all = symmetricGroups.reduce<readonly Permutation[]>(
      (permutations, group) =>
        permutations.flatMap((base) =>
          permutationsOf(group).map((order) => extendPermutation(base, group, order)),
        ),
      [Array.from({ length: nodes }, (_, id) => id)],
    );
    this.#images = all
      .filter((to) => to.some((id, i) => id !== i))
      .map((to) => new PermutationImage(parts, to));
    this.#best = new Uint32Array(nodes + 2);
    this.#other = new Uint32Array(nodes + 2);
  }

  /** Replaces a state with the lexicographically smallest of its images. */
  canonical(state: Uint32Array): Uint32Array {
    if (this.#images.length === 0) return state;
    const best = this.#best;
    best.set(state);
    for (const permutation of this.#images) {
      permutation.image(state, this.#other);
      if (isBefore(this.#other, best)) best.set(this.#other);
    }
    state.set(best);
    return state;
  }
}

/** Memoizes the images of states under one permutation. */
class PermutationImage {
  readonly #parts: Parts;
  readonly #to: Permutation;
  readonly #endpoints = new Memo();
  readonly #locals = new Memo();
  readonly #messages = new Memo();
  readonly #ghosts = new Memo();
  readonly #observations = new Memo();
  readonly #environments = new Memo();

  constructor(parts: Parts, to: Permutation) {
    this.#parts = parts;
    this.#to = to;
  }

  image(state: Uint32Array, out: Uint32Array): void {
    const nodes = this.#to.length;
    for (let node = 0; node < nodes; node++)
      out[this.#to[node] as number] = this.#endpoint(state[node] as number);
    out[nodes] = this.#ghost(state[nodes] as number);
    out[nodes + 1] = this.#environments.of(state[nodes + 1] as number, (id) =>
      this.#parts.environment(id, this.#to),
    );
  }

  #endpoint(endpoint: number): number {
    return this.#endpoints.of(endpoint, () => {
      const { endpoints } = this.#parts;
      const messageIds = endpoints.inbox(endpoint).map((id) => this.#message(id));
      return endpoints.of(
        this.#local(endpoints.locals[endpoint] as number),
        messageIds.sort((a, b) => a - b),
      );
    });
  }

  #local(local: number): number {
    return this.#locals.of(
      local,
      () => this.#replay(this.#parts.machines.locals[local]!.born).next,
    );
  }

  #message(messageId: number): number {
    return this.#messages.of(messageId, () => {
      const { origin, to } = this.#parts.machines.envelopes[messageId]!;
      const list = this.#replay(origin).sends[this.#to[to] as number] ?? 0;
      const image = this.#parts.machines.lists[list]?.[origin.nth];
      if (image === undefined)
        throw new Error('The state machine does not treat node ids symmetrically');
      return image;
    });
  }

  #observation(observations: number): number {
    return this.#observations.of(observations, () => {
      const { born: origin } = this.#parts.machines.observations[observations]!;
      return origin === undefined ? observations : this.#replay(origin).observations;
    });
  }

  #ghost(ghost: number): number {
    return this.#ghosts.of(ghost, () => {
      const { origin } = this.#parts.ghosts.all[ghost]!;
      if (origin === undefined) return ghost;
      return this.#parts.ghosts.step(
        this.#ghost(origin.before),
        this.#observation(origin.happenings),
      );
    });
  }

  /** Returns the image of the step in which a value first appeared. */
  #replay({ before, node, input }: Origin): Transition {
    const { machines } = this.#parts;
    const to = this.#to[node] as number;
    if (before < 0) return machines.boot(to);
    const result = machines.step(this.#local(before), this.#input(node, input));
    if (result < 0) throw new Error('The state machine does not treat node ids symmetrically');
    return machines.transitions[result]!;
  }

  #input(node: number, input: number): number {
    const { machines } = this.#parts;
    const given = machines.inputs[node]![input] as NodeInput;
    if (given.messageId !== undefined)
      return machines.envelopes[this.#message(given.messageId)]!.input;
    const to = this.#to[node] as number;
    const renamed = machines.model.environment.renamed?.(given, node, this.#to) ?? given;
    return machines.internInput(to, renamed);
  }
}

/** A lazily computed table of numbers, indexed by id. */
class Memo {
  #known = minusOnes(256);

  of(id: number, make: (id: number) => number): number {
    if (id >= this.#known.length) {
      const wider = minusOnes(Math.max(2 * this.#known.length, id + 1));
      wider.set(this.#known);
      this.#known = wider;
    }
    const known = this.#known[id] as number;
    if (known >= 0) return known;
    const result = make(id);
    this.#known[id] = result;
    return result;
  }
}

function isBefore(a: Uint32Array, b: Uint32Array): boolean {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return (a[i] as number) < (b[i] as number);
  return false;
}

function permutationsOf(ids: readonly NodeId[]): (readonly NodeId[])[] {
  if (ids.length < 2) return [ids];
  return ids.flatMap((first) =>
    permutationsOf(ids.filter((id) => id !== first)).map((rest) => [first, ...rest]),
  );
}

/** Extends the permutation `base` so that `group[i]` maps to `order[i]`. */
function extendPermutation(
  base: Permutation,
  group: readonly NodeId[],
  order: readonly NodeId[],
): Permutation {
  return base.map((to, id) => order[group.indexOf(id)] ?? to);
}
