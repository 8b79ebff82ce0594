/**
 * Decides when to look up the owner of a connection to a shared port. Each lookup blocks all relayed traffic for 10 ms or
 * more, so those that no experiment or trigger needs get only a share of the time.
 */
import type { Clock } from '../clock.ts';
import type { Link } from './link.ts';

const SHARE = 0.1;
/** A connection that lasts this long is always looked up, because it probably belongs to a pool. */
const LASTING_MS = 100;

export class OwnerLookups {
  readonly #clock: Clock;
  readonly #postponed = new WeakMap<Link, (() => void) | undefined>();
  #nextMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `lookUp` corrects the route of the link. */
  add(link: Link, lookUp: () => void): void {
    this.#postponed.set(link, lookUp);
    if (this.#clock.nowMs() >= this.#nextMs) this.identify(link);
    else void this.#clock.sleep(LASTING_MS).then(() => this.identify(link));
  }

  isKnown(link: Link): boolean {
    return !this.#postponed.has(link);
  }

  /** Looks up the owner now, unless it is known. */
  identify(link: Link): void {
    const lookUp = this.#postponed.get(link);
    if (lookUp === undefined) return;
    const startMs = this.#clock.nowMs();
    this.#postponed.delete(link);
    lookUp();
    this.#nextMs = startMs + (this.#clock.nowMs() - startMs) / SHARE;
  }

  /** The owner of a closed connection can no longer be found. */
  close(link: Link): void {
    if (!this.isKnown(link)) this.#postponed.set(link, undefined);
  }
}
