/** Checks each element of a set separately. The set must not be read in full. */
import { type Call, type Id, valueId } from '../calls.ts';
import type { ObjectChecker, OnlineStatus } from './object-checker.ts';

export class OnlineParts implements ObjectChecker {
  readonly #create: () => ObjectChecker;
  readonly #parts = new Map<Id, ObjectChecker>();

  /** `create` returns the checker for one element. */
  constructor(create: () => ObjectChecker) {
    this.#create = create;
  }

  suspend(): void {
    for (const part of this.#parts.values()) part.suspend();
  }

  called(call: Call): OnlineStatus {
    return this.#parts.getOrInsertComputed(valueId(call.invoke.value), this.#create).called(call);
  }

  returned(call: Call): OnlineStatus {
    return this.#parts.get(valueId(call.invoke.value))?.returned(call) ?? 'fine';
  }
}
