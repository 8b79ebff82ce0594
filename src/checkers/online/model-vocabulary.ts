/**
 * Numbers the states of a model and the kinds of its operations for the online search, in order of first appearance.
 * When there are too many, a new vocabulary renumbers only those still in use.
 */
import type { Call } from '../calls.ts';
import type { Model } from '../checker.ts';
import { Kinds, ModelTransitions } from '../linearizability/frontier/model-task.ts';

export class ModelVocabulary<S> {
  readonly moves: ModelTransitions<S>;
  readonly #model: Model<S>;
  readonly #kinds: Kinds<S>;

  constructor(model: Model<S>, kinds = 0) {
    this.#model = model;
    this.#kinds = new Kinds(model);
    this.moves = new ModelTransitions(model, this.#kinds.all, kinds, 0);
  }

  /** The number of distinct states that have been seen. */
  get size(): number {
    return this.moves.size;
  }

  /** Returns the number of an operation's kind, or undefined if the capacity is exhausted. */
  kind(call: Call): number | undefined {
    const kindId = this.#kinds.numberOf(call);
    if (kindId >= this.moves.kinds) return undefined;
    this.moves.define(kindId);
    return kindId;
  }

  /** Returns whether an indeterminate operation can be dropped because it never changes the state. */
  isIdle(call: Call): boolean {
    return this.#kinds.kindOf(call).pure;
  }

  /** Returns an empty numbering for the same model, with capacity for `kinds` kinds of operations. */
  renewed(kinds: number): ModelVocabulary<S> {
    return new ModelVocabulary(this.#model, kinds);
  }

  state(number: number): S {
    return this.moves.state(number);
  }

  number(state: S): number {
    return this.moves.number(state);
  }
}
