/** The commands that the machine has not answered yet, by their ids, which only grow. */
import type { ClientRequest } from './client-request.ts';

/** Size of the table. A power of two, much larger than the number of commands under way. */
const PLACES = 4096;

export class UnderWay {
  readonly #places = Array<ClientRequest | undefined>(PLACES).fill(undefined);
  #last = 0;
  size = 0;

  /** Gives a request its id. */
  add(request: ClientRequest): void {
    do this.#last++;
    while (this.#places[this.#last & (PLACES - 1)] !== undefined);
    request.id = this.#last;
    this.#places[this.#last & (PLACES - 1)] = request;
    this.size++;
  }

  /** Removes a request and returns it; undefined: it was answered, or its client left. */
  take(id: number): ClientRequest | undefined {
    const place = id & (PLACES - 1);
    const request = this.#places[place];
    if (request === undefined || request.id !== id) return undefined;
    this.#places[place] = undefined;
    this.size--;
    return request;
  }

  /** All of them, in the order in which they came. */
  all(): ClientRequest[] {
    return this.#places.filter((request) => request !== undefined).toSorted((a, b) => a.id - b.id);
  }
}
