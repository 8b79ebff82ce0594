/** Judges what the clients of a named trace were told, answer by answer. */
import type { Command, Result } from '../../base/operation.ts';
import { follow, PATH_START, type PathState } from '../explore/linearizable-path.ts';

/** Operations that it can judge: blind writes, exchanges and reads. */
const JUDGED: ReadonlySet<Command['f']> = new Set(['get', 'set', 'getset']);

export class ClientsJudge {
  readonly #requests = new Map<number, Command>();
  /** Undefined: nothing more can be judged. */
  #state: PathState | undefined = PATH_START;

  asked(id: number, command: Command): void {
    if (this.#state === undefined) return;
    this.#requests.set(id, command);
    const next = follow(this.#state, [{ what: 'invoked', id }], this.#requests);
    this.#state = typeof next === 'string' || !JUDGED.has(command.f) ? undefined : next;
  }

  /** False: from here on no order of the operations explains what clients were told. */
  told(id: number, result: Result): boolean {
    if (this.#state === undefined) return true;
    const next = follow(this.#state, [{ what: 'told', id, result }], this.#requests);
    this.#state = typeof next === 'string' ? undefined : next;
    return typeof next !== 'string';
  }
}
