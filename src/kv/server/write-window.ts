/**
 * Admission control for large updates. An update that has timed out still has to cross the links, so clients that keep more
 * bytes in flight than a narrow link carries within the timeout would make every update time out.
 *
 * The bytes in flight are therefore limited to about those that succeeded within the last third of the timeout. On a fast
 * network, that limit doubles with every round trip. Further updates wait here, before their deadline is set.
 */
import type { ClientRequest } from './client-request.ts';

/** Smaller updates bypass the window, because the limit on commands in flight already bounds them to about 1 MB. */
const MIN_UPDATE_BYTES = 1024;
const MIN_WINDOW_BYTES = 256 * 1024;

export class WriteWindow {
  readonly #timeoutMs: number;
  readonly #countValueBytes: (key: string) => number;
  readonly #nowMs: () => number;
  /** The updates that wait for space, by id and in the order of arrival. */
  readonly #waiting = new Map<
    number,
    { readonly request: ClientRequest; readonly bytes: number; readonly sinceMs: number }
  >();
  /** The size of each admitted update, by id. */
  readonly #inFlight = new Map<number, number>();
  #inFlightBytes = 0;
  /** The bytes of the successful updates, which decay exponentially from `#decayedMs`. */
  #recentBytes = 0;
  #decayedMs = 0;

  constructor(
    timeoutMs: number,
    countValueBytes: (key: string) => number,
    nowMs = (): number => performance.now(),
  ) {
    this.#timeoutMs = timeoutMs;
    this.#countValueBytes = countValueBytes;
    this.#nowMs = nowMs;
  }

  /** Returns false if the update must wait, in which case `release` passes it on later. */
  admit(request: ClientRequest): boolean {
    const bytes = this.#countBytes(request);
    if (bytes < MIN_UPDATE_BYTES) return true;
    if (this.#waiting.size === 0 && this.#tryReserve(request.id, bytes)) return true;
    this.#waiting.set(request.id, { request, bytes, sinceMs: this.#nowMs() });
    return false;
  }

  /** Submits the waiting updates for which there is space, and rejects those that have waited for a whole timeout. */
  release(submit: (request: ClientRequest) => void, reject: (id: number) => void): void {
    if (this.#waiting.size === 0) return;
    for (const [id, { request, bytes, sinceMs }] of this.#waiting) {
      const isExpired = this.#nowMs() - sinceMs >= this.#timeoutMs;
      if (!isExpired && !this.#tryReserve(id, bytes)) return;
      this.#waiting.delete(id);
      if (isExpired) reject(id);
      else submit(request);
    }
  }

  /** Records the response to any request. */
  complete(id: number, isSuccess: boolean): void {
    const bytes = this.#inFlightBytes === 0 ? undefined : this.#inFlight.get(id);
    if (bytes === undefined) return;
    this.#inFlight.delete(id);
    this.#inFlightBytes -= bytes;
    if (isSuccess) this.#recentBytes = this.#decay() + bytes;
  }

  /**
   * Records that the client of a request has disconnected. Returns false if the request is waiting, in which case it keeps its
   * place: as in Redis, a client need not wait for the response.
   */
  cancel(id: number): boolean {
    this.complete(id, false);
    return !this.#waiting.has(id);
  }

  /** Forgets all requests, after the host has failed them. */
  clear(): void {
    this.#waiting.clear();
    this.#inFlight.clear();
    this.#inFlightBytes = 0;
  }

  /** The last update may exceed the window, so that one of any size is admitted. */
  #tryReserve(id: number, bytes: number): boolean {
    if (this.#inFlightBytes >= MIN_WINDOW_BYTES + this.#decay()) return false;
    this.#inFlight.set(id, bytes);
    this.#inFlightBytes += bytes;
    return true;
  }

  #decay(): number {
    const nowMs = this.#nowMs();
    this.#recentBytes *= Math.exp((3 * (this.#decayedMs - nowMs)) / this.#timeoutMs);
    this.#decayedMs = nowMs;
    return this.#recentBytes;
  }

  /** The first write of a pipeline stands for the others, so that small writes need no loop. */
  #countBytes({ command, pipeline }: ClientRequest): number {
    if (command.f === 'get' || command.f === 'add' || !('value' in command)) return 0;
    if (command.f === 'edit' || command.f === 'append')
      return command.value.length + this.#countValueBytes(command.key);
    return command.value.length * (pipeline?.length ?? 1);
  }
}
