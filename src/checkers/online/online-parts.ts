/** Checks each independent part of an object separately, such as each element of a set. */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Call } from '../calls.ts';
import {
  type ObjectChecker,
  type OnlineStatus,
  toValueKey,
  type ValueKey,
} from './object-checker.ts';

export class OnlineParts implements ObjectChecker {
  readonly #create: () => ObjectChecker;
  readonly #whole: ReadonlySet<string>;
  readonly #parts = new Map<ValueKey, ObjectChecker>();

  /**
   * `create` returns the checker for one part, which an operation's value identifies. `whole` lists the functions that
   * access all parts and therefore cannot be checked this way.
   */
  constructor(create: () => ObjectChecker, whole: readonly string[]) {
    this.#create = create;
    this.#whole = new Set(whole);
  }

  suspend(): void {
    for (const part of this.#parts.values()) part.suspend?.();
  }

  called(call: Call): OnlineStatus {
    const { f, value } = call.invoke;
    if (this.#whole.has(f)) return { unsupported: `"${f}" accesses all elements at once` };
    return getOrCreate(this.#parts, toValueKey(value), this.#create).called(call);
  }

  returned(call: Call): OnlineStatus {
    return this.#parts.get(toValueKey(call.invoke.value))?.returned(call) ?? 'fine';
  }
}
