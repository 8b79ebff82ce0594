/**
 * Tracks the writes that each session knows of at each step. A session's direct knowledge, which PRAM uses, covers the
 * writes that it made or observed. Its causal knowledge adds everything in the causal past of those writes.
 *
 * To save memory, the vector clock of a session is freed after its last step, and that of a write after its last
 * reader. The clocks of writes on non-linearizable keys are never freed.
 */
import type { KeyName } from '../calls.ts';
import { type SessionRead, type Sessions, type Write, isSessionRead } from './session-history.ts';
import { type Past, Pasts } from './session-pasts.ts';

export class Knowledge {
  readonly #pasts: Pasts;
  /** The direct clocks are never joined or stored, so they are updated in place. */
  readonly #direct: Past[] = [];
  readonly #causal: Past[] = [];
  /** For each write, what its session knew when it was invoked, including the write itself. */
  readonly #pastOfWrite: Past[] = [];
  /** The number of remaining steps of each session and remaining reads of each write. */
  readonly #remainingSteps: Int32Array;
  readonly #remainingReads: Int32Array;
  readonly #suspects: ReadonlySet<KeyName>;
  /** The result of each session's last read of each list. */
  readonly #lists = new Map<number, Map<KeyName, readonly Write[]>>();

  constructor({ steps, count, writes }: Sessions, suspects: ReadonlySet<KeyName>) {
    this.#pasts = new Pasts(count);
    this.#suspects = suspects;
    this.#pastOfWrite.length = writes;
    this.#remainingSteps = new Int32Array(count);
    this.#remainingReads = new Int32Array(writes);
    const add = (to: Int32Array, at: number): number => (to[at] = (to[at] as number) + 1);
    steps.forEach((step) => {
      add(this.#remainingSteps, step.session);
      if (isSessionRead(step)) for (const { id } of step.saw) add(this.#remainingReads, id);
    });
  }

  /** The number of vector clock nodes visited so far, which is used to limit the cost of the check. */
  get work(): number {
    return this.#pasts.work;
  }

  recordWrite({ id, key, session, seq }: Write): void {
    this.#direct[session] = this.#pasts.with(this.#direct[session], session, seq, true);
    const past = this.#pasts.with(this.#causal[session], session, seq);
    this.#causal[session] = past;
    if ((this.#remainingReads[id] as number) > 0 || this.#suspects.has(key))
      this.#pastOfWrite[id] = past;
    this.stepDone(session);
  }

  recordRead(read: SessionRead): void {
    const { session } = read;
    // The observed writes are processed newest first, because the past of the newest usually includes the others.
    const fresh = read.list ? this.#newElements(read) : read.saw;
    for (let i = fresh.length - 1; i >= 0; i--) this.#learn(session, fresh[i] as Write);
    if (!read.list) for (const write of fresh) this.#readDone(write);
  }

  /** Counts a processed read or write of the session, and frees the session's state after its last one. */
  stepDone(session: number): void {
    this.#remainingSteps[session] = (this.#remainingSteps[session] as number) - 1;
    if (this.#remainingSteps[session] !== 0) return;
    this.#direct[session] = undefined;
    this.#causal[session] = undefined;
    this.#lists.delete(session);
  }

  knows(how: 'pram' | 'causal', session: number, write: Write): boolean {
    const past = (how === 'pram' ? this.#direct : this.#causal)[session];
    return this.#pasts.count(past, write.session) >= write.seq;
  }

  /** Returns whether `a` is in the causal past of `b`. The initial value (undefined) is in the past of every write. */
  before(a: Write | undefined, b: Write): boolean {
    if (a === undefined) return true;
    return a.id < b.id && this.#pasts.count(this.#pastOfWrite[b.id], a.session) >= a.seq;
  }

  #learn(session: number, write: Write): void {
    this.#direct[session] = this.#pasts.with(this.#direct[session], write.session, write.seq, true);
    // Knowing a write implies knowing everything that its session knew.
    if (!this.knows('causal', session, write))
      this.#causal[session] = this.#pasts.join(this.#causal[session], this.#pastOfWrite[write.id]);
  }

  /** Returns the elements of a list that were not in the session's previous read of it. */
  #newElements({ session, key, saw }: SessionRead): readonly Write[] {
    const lists = this.#lists.getOrInsertComputed(
      session,
      () => new Map<KeyName, readonly Write[]>(),
    );
    const last = lists.get(key) ?? [];
    lists.set(key, saw);
    const grown = last.at(-1) === undefined || saw[last.length - 1] === last.at(-1);
    return grown ? saw.slice(last.length) : saw;
  }

  #readDone({ id, key }: Write): void {
    this.#remainingReads[id] = (this.#remainingReads[id] as number) - 1;
    if (this.#remainingReads[id] === 0 && !this.#suspects.has(key))
      this.#pastOfWrite[id] = undefined;
  }
}
