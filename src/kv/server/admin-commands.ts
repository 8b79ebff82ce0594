/** Tracks the protocol's own `HERMES …` commands, and converts the state machine's results into replies. */
import type { Result } from '../../base/operation.ts';
import type { Reply } from '../../cluster/wire/resp.ts';

export class AdminCommands {
  readonly #waiting = new Map<number, { command: unknown; done: (reply: Reply) => void }>();
  #last = 0;

  /** The pending commands with their ids. */
  get waiting(): readonly (readonly [id: number, command: unknown])[] {
    return Array.from(this.#waiting, ([id, { command }]) => [id, command]);
  }

  /** Registers a command. Its id is negative so that it never collides with the id of a client request. */
  add(command: unknown): { readonly id: number; readonly reply: Promise<Reply> } {
    const { promise, resolve } = Promise.withResolvers<Reply>();
    this.#waiting.set(--this.#last, { command, done: resolve });
    return { id: this.#last, reply: promise };
  }

  isWaiting(id: number): boolean {
    return this.#waiting.has(id);
  }

  complete(id: number, result: Result): void {
    this.#waiting.get(id)?.done(resultToReply(result));
    this.#waiting.delete(id);
  }
}

function resultToReply(result: Result): Reply {
  switch (result.type) {
    case 'done':
      return { type: 'simple', text: 'OK' };
    case 'integer':
      return { type: 'integer', value: result.value };
    case 'value':
      return result.value === null ? { type: 'null' } : { type: 'bulk', value: result.value };
    case 'mismatch':
      return { type: 'null' };
    case 'error':
      return { type: 'error', code: result.code, message: result.message };
  }
}
