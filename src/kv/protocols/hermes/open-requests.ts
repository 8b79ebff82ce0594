/**
 * The pending requests of a node, in a linked list that is ordered by deadline. The object of a completed request is
 * reused by a later step, so no queue or update may refer to it after the current one.
 */
import { Pool } from '../../../base/pool.ts';
import type { CommandLike } from '../../codec/borrowed-command.ts';
import type { KeyRecord, Request } from './state.ts';

const NO_COMMAND: CommandLike = { f: 'get', key: '' };

export class OpenRequests {
  /** The request with the earliest deadline. */
  first: Request | undefined = undefined;
  #last: Request | undefined = undefined;
  readonly #pool = new Pool(allocate);

  /** Returns a new request, which is not in the list yet. */
  create(id: number, command: CommandLike, deadlineUs: number, rec: KeyRecord): Request {
    const request = this.#pool.take();
    request.id = id;
    request.command = command;
    request.deadlineUs = deadlineUs;
    request.rec = rec;
    request.phase = 'waiting';
    request.attempts = 0;
    request.retryAtUs = 0;
    return request;
  }

  /** Inserts a request after all whose deadline is not later. */
  add(request: Request): void {
    let previous = this.#last;
    while (previous !== undefined && previous.deadlineUs > request.deadlineUs)
      previous = previous.previous;
    const next = previous === undefined ? this.first : previous.next;
    this.#link(previous, request);
    this.#link(request, next);
  }

  /** Marks a request as done, and removes it if it is in the list. */
  complete(request: Request): void {
    if (request.previous !== undefined || request === this.first)
      this.#link(request.previous, request.next);
    request.previous = request.next = request.result = undefined;
    request.command = NO_COMMAND;
    request.phase = 'done';
    this.#pool.release(request);
  }

  toArray(): Request[] {
    const requests: Request[] = [];
    for (let request = this.first; request !== undefined; request = request.next)
      requests.push(request);
    return requests;
  }

  #link(previous: Request | undefined, next: Request | undefined): void {
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
  }
}

/** The fields are placeholders until `create` sets them. */
function allocate(slot: number): Request {
  return {
    slot,
    id: 0,
    command: NO_COMMAND,
    deadlineUs: 0,
    rec: undefined as never,
    phase: 'done',
    attempts: 0,
    retryAtUs: 0,
    result: undefined,
    entry: undefined,
    nextClient: undefined,
    previous: undefined,
    next: undefined,
  };
}
