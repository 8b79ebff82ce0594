/**
 * An in-memory note store with a leader and an asynchronously updated follower. With `fastReads` the follower serves
 * reads, which can then be stale.
 */
import { setTimeout as sleep } from 'node:timers/promises';

export class Notes {
  readonly #leader = new Map<number, number>();
  readonly #follower = new Map<number, number>();
  readonly #fastReads: boolean;

  constructor({ fastReads = false } = {}) {
    this.#fastReads = fastReads;
  }

  /** Returns the current version of a note, or null if the note does not exist. */
  async read(note: number): Promise<number | null> {
    await sleep(1);
    return (this.#fastReads ? this.#follower : this.#leader).get(note) ?? null;
  }

  async write(note: number, version: number): Promise<void> {
    await sleep(1);
    this.#store(note, version);
  }

  /** Writes the new version if the current one equals `expected`, and returns whether it did. */
  async replace(note: number, expected: number, version: number): Promise<boolean> {
    await sleep(1);
    if (this.#leader.get(note) !== expected) return false;
    this.#store(note, version);
    return true;
  }

  #store(note: number, version: number): void {
    this.#leader.set(note, version);
    setTimeout(() => this.#follower.set(note, version), 10);
  }
}
