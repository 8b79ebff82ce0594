/** Checks each independent part of an object separately, such as each element of a set. */
import { within } from '../../base/within.ts';
import type { Call } from '../calls.ts';
import type { Following, Online } from './online.ts';
import { plainValue, type Plain } from './online.ts';

export class OnlineParts implements Online {
  readonly #make: () => Online;
  readonly #whole: ReadonlySet<string>;
  readonly #parts = new Map<Plain, Online>();

  /** An operation belongs to the part that its value identifies. `whole` lists the operations that access all parts. */
  constructor(make: () => Online, whole: readonly string[]) {
    this.#make = make;
    this.#whole = new Set(whole);
  }

  rest(): void {
    for (const part of this.#parts.values()) part.rest?.();
  }

  called(call: Call): Following {
    const { f, value } = call.invoke;
    if (this.#whole.has(f)) return { unfit: `"${f}" accesses all elements at once` };
    return within(this.#parts, plainValue(value), this.#make).called(call);
  }

  returned(call: Call): Following {
    return this.#parts.get(plainValue(call.invoke.value))?.returned(call) ?? 'fine';
  }
}
