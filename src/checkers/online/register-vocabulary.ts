/** Numbers the values and operations of a register for the online search. */
import { getOrCreate } from '../../base/get-or-create.ts';
import { CAS, type RegisterOp } from '../columns.ts';
import { RegisterTransitions } from '../linearizability/frontier/register-transitions.ts';
import { type ValueKey, toValueKey } from './object-checker.ts';
import type { Vocabulary } from './vocabulary.ts';

export class RegisterVocabulary implements Vocabulary<RegisterOp> {
  /** The register's transition table. Future operations are unknown, so no value is ever treated as unobservable. */
  readonly moves: RegisterTransitions;
  readonly #values = new Map<ValueKey, number>();
  readonly #names: ValueKey[] = [];
  readonly #kinds = new Map<string, number>();

  constructor(kinds = 0) {
    this.moves = new RegisterTransitions(kinds, new Int32Array(0), -1);
  }

  get size(): number {
    return this.#names.length;
  }

  kind({ f, operand, newValue }: RegisterOp): number | undefined {
    const from = this.number(toValueKey(operand));
    const to = f === CAS ? this.number(toValueKey(newValue)) : 0;
    const code = `${f},${from},${to}`;
    const existing = this.#kinds.get(code);
    if (existing !== undefined) return existing;
    const kindId = this.#kinds.size;
    if (kindId === this.moves.kinds) return undefined;
    this.#kinds.set(code, kindId);
    this.moves.set(kindId, f, from, to);
    return kindId;
  }

  isIdle(): boolean {
    return false;
  }

  renewed(kinds: number): RegisterVocabulary {
    return new RegisterVocabulary(kinds);
  }

  state(number: number): ValueKey {
    return this.#names[number] as ValueKey;
  }

  number(key: ValueKey): number {
    return getOrCreate(this.#values, key, () => this.#names.push(key) - 1);
  }
}
