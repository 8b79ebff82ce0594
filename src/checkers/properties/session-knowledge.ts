/**
 * Tracks the writes that each session knows of at each step. Direct knowledge, used for PRAM, covers its own and its
 * observed writes. Causal knowledge adds everything in their past.
 *
 * Knowledge is freed once it can no longer be queried: a session's after its last step, and a write's after its last
 * reader. It is always kept for writes on keys that may violate a guarantee.
 */
import { within } from '../../base/within.ts';
import type { KeyName } from '../calls.ts';
import { type Look, type Sessions, type Write, isLook } from './session-history.ts';
import { type Past, Pasts } from './session-pasts.ts';

export class Knowledge {
  readonly #pasts: Pasts;
  readonly #first: Past[] = [];
  readonly #all: Past[] = [];
  /** For each write, what its session knew when it was invoked, including the write itself. */
  readonly #of: Past[] = [];
  /** The number of remaining steps of each session and remaining reads of each write. */
  readonly #steps: Int32Array;
  readonly #looks: Int32Array;
  readonly #suspects: ReadonlySet<KeyName>;
  /** The result of each session's last read of each list. */
  readonly #lists = new Map<number, Map<KeyName, readonly Write[]>>();

  constructor({ moments, count, writes }: Sessions, suspects: ReadonlySet<KeyName>) {
    this.#pasts = new Pasts(count);
    this.#suspects = suspects;
    this.#steps = new Int32Array(count);
    this.#looks = new Int32Array(writes);
    const add = (to: Int32Array, at: number): number => (to[at] = (to[at] as number) + 1);
    for (const moment of moments) {
      add(this.#steps, moment.session);
      if (isLook(moment)) for (const { id } of moment.saw) add(this.#looks, id);
    }
  }

  /** The amount of work done so far. */
  get work(): number {
    return this.#pasts.work;
  }

  wrote({ id, key, session, seq }: Write): void {
    this.#first[session] = this.#pasts.with(this.#first[session], session, seq);
    const past = this.#pasts.with(this.#all[session], session, seq);
    this.#all[session] = past;
    if ((this.#looks[id] as number) > 0 || this.#suspects.has(key)) this.#of[id] = past;
    this.stepDone(session);
  }

  saw(look: Look): void {
    const { session } = look;
    // Go from newest to oldest, because knowing the latest element usually implies knowing the earlier ones.
    const fresh = look.list ? this.#freshOf(look) : look.saw;
    for (let i = fresh.length - 1; i >= 0; i--) this.#learn(session, fresh[i] as Write);
    if (!look.list) for (const write of fresh) this.#lookDone(write);
  }

  /** Records that a step of the session has been processed. */
  stepDone(session: number): void {
    this.#steps[session] = (this.#steps[session] as number) - 1;
    if (this.#steps[session] !== 0) return;
    this.#first[session] = undefined;
    this.#all[session] = undefined;
    this.#lists.delete(session);
  }

  knows(how: 'pram' | 'causal', session: number, write: Write): boolean {
    const past = (how === 'pram' ? this.#first : this.#all)[session];
    return this.#pasts.count(past, write.session) >= write.seq;
  }

  /** Returns whether `a` is in the causal past of `b`. The initial value (undefined) is in the past of every write. */
  before(a: Write | undefined, b: Write): boolean {
    if (a === undefined) return true;
    return a.id < b.id && this.#pasts.count(this.#of[b.id], a.session) >= a.seq;
  }

  #learn(session: number, write: Write): void {
    this.#first[session] = this.#pasts.with(this.#first[session], write.session, write.seq);
    // Knowing a write implies knowing everything that its session knew.
    if (!this.knows('causal', session, write))
      this.#all[session] = this.#pasts.join(this.#all[session], this.#of[write.id]);
  }

  /** Returns the elements of a list that were not in the session's previous read of it. */
  #freshOf({ session, key, saw }: Look): readonly Write[] {
    const lists = within(this.#lists, session, () => new Map<KeyName, readonly Write[]>());
    const last = lists.get(key) ?? [];
    lists.set(key, saw);
    const grown = last.at(-1) === undefined || saw[last.length - 1] === last.at(-1);
    return grown ? saw.slice(last.length) : saw;
  }

  #lookDone({ id, key }: Write): void {
    this.#looks[id] = (this.#looks[id] as number) - 1;
    if (this.#looks[id] === 0 && !this.#suspects.has(key)) this.#of[id] = undefined;
  }
}
