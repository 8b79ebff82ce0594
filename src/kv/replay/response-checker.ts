/** Checks the responses in a named trace for linearizability, one at a time. */
import type { Command, Result } from '../../base/operation.ts';
import { applyObservations, PATH_START, type PathState } from '../explore/linearizable-path.ts';

/** The operations that the checker supports: blind writes, exchanges and reads. */
const SUPPORTED: ReadonlySet<Command['f']> = new Set(['get', 'set', 'getset']);

export class ResponseChecker {
  readonly #requests = new Map<number, Command>();
  /** The checker state, or undefined after a violation or an unsupported operation. */
  #state: PathState | undefined = PATH_START;

  invoke(id: number, command: Command): void {
    if (this.#state === undefined) return;
    this.#requests.set(id, command);
    const next = applyObservations(this.#state, [{ what: 'invoked', id }], this.#requests);
    this.#state = typeof next === 'string' || !SUPPORTED.has(command.f) ? undefined : next;
  }

  /** Records a response. Returns false if it makes the history non-linearizable. */
  complete(id: number, result: Result): boolean {
    if (this.#state === undefined) return true;
    const next = applyObservations(this.#state, [{ what: 'told', id, result }], this.#requests);
    this.#state = typeof next === 'string' ? undefined : next;
    return typeof next !== 'string';
  }
}
