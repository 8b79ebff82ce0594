/**
 * Forwards the events of one key in order, as soon as the outcome of each operation is known. Events after the
 * invocation of an open operation are buffered until it completes, so the longest operation bounds the buffer.
 */
import { type Call, NEVER, isDefinite, isFailed } from '../calls.ts';
import type { ObjectChecker, OnlineStatus } from './object-checker.ts';

interface BufferedEvent {
  readonly call: Call;
  readonly returns: boolean;
}

/** A status other than `fine`, with the operation at which the checker reported it. */
export interface Halt {
  readonly call: Call;
  readonly status: Exclude<OnlineStatus, 'fine'>;
}

export class SettledEvents {
  readonly checker: ObjectChecker;
  /** The events that have not been forwarded yet. */
  readonly #waiting: BufferedEvent[];

  /** `calls` are the key's operations so far. */
  constructor(checker: ObjectChecker, calls: readonly Call[]) {
    this.checker = checker;
    const rank = ({ call, returns }: BufferedEvent): number => (returns ? call.ret : call.call);
    this.#waiting = [
      ...calls.map((call) => ({ call, returns: false })),
      ...calls.filter(({ ret }) => ret !== NEVER).map((call) => ({ call, returns: true })),
    ].toSorted((a, b) => rank(a) - rank(b));
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Buffers the invocation of an open operation, or the return of a completed one. */
  push(call: Call): void {
    this.#waiting.push({ call, returns: call.ret !== NEVER });
  }

  /** With `isFinal`, the history has ended, which makes all open operations indeterminate. */
  forward(isFinal: boolean): Halt | undefined {
    let forwarded = 0;
    for (const { call, returns } of this.#waiting) {
      if (call.end === undefined && !isFinal) break;
      forwarded++;
      if (isFailed(call) && !isDefinite(call)) continue;
      const status = returns ? this.checker.returned(call) : this.checker.called(call);
      if (status !== 'fine') return { call, status };
    }
    this.#waiting.splice(0, forwarded);
    return undefined;
  }
}
