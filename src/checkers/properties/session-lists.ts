/** Finds the weakest guarantee that a list read violates. The list reveals the order in which writes were applied. */
import { within } from '../../base/within.ts';
import type { Look, Write } from './session-history.ts';
import type { Knowledge } from './session-knowledge.ts';
import type { Guarantee, Missed } from './session-missed.ts';

/** The state kept for a list on which a guarantee may be violated. */
export class ListPast {
  /** The number of elements examined, which is used to limit the cost of the check. */
  work = 0;
  readonly #knowledge: Knowledge;
  readonly #wants: (type: Guarantee) => boolean;
  /** The acknowledged appends of each session, in order. */
  readonly #own = new Map<number, Write[]>();
  /** The last read of each session, and for each append, the preceding read by its session. */
  readonly #last = new Map<number, Look>();
  readonly #read = new Map<Write, Look>();
  /**
   * The spine is the latest read that extends the previous spine. `#onSpine` holds each read's common prefix length
   * with it.
   */
  #spine: readonly Write[] = [];
  readonly #onSpine = new Map<Look, number>();
  /** The position of each element in the list that is being checked. */
  readonly #places = new Map<Write, number>();

  constructor(knowledge: Knowledge, wants: (type: Guarantee) => boolean) {
    this.#knowledge = knowledge;
    this.#wants = wants;
  }

  /** Records what the session had read when it invoked an append, whether or not the append was acknowledged. */
  sent(write: Write): void {
    const read = this.#last.get(write.session);
    if (read !== undefined) this.#read.set(write, read);
  }

  wrote(write: Write): void {
    within(this.#own, write.session, () => []).push(write);
  }

  look(look: Look): Missed | undefined {
    this.#takePlaces(look);
    const missed = this.#missed(look);
    this.#last.set(look.session, look);
    return missed;
  }

  #missed(look: Look): Missed | undefined {
    const unseen = (write: Write): boolean => {
      this.work++;
      return !this.#places.has(write);
    };
    if (this.#wants('read-your-writes')) {
      const write = this.#own.get(look.session)?.find(unseen);
      if (write !== undefined) return { type: 'read-your-writes', write, rule: 'missing' };
    }
    if (this.#wants('monotonic-reads')) {
      const write = this.#last.get(look.session)?.saw.find(unseen);
      if (write !== undefined) return { type: 'monotonic-reads', write, rule: 'missing' };
    }
    const disorder =
      (this.#wants('monotonic-writes') ? this.#swapped(look, unseen) : undefined) ??
      (this.#wants('writes-follow-reads') ? this.#early(look) : undefined);
    if (disorder !== undefined) return disorder;
    for (const type of ['pram', 'causal'] as const) {
      if (!this.#wants(type)) continue;
      for (const writes of this.#own.values()) {
        const write = writes.find(unseen);
        if (write !== undefined && this.#knowledge.knows(type, look.session, write))
          return { type, write, rule: 'missing' };
      }
    }
    return undefined;
  }

  #takePlaces(look: Look): void {
    const { saw } = look;
    this.#places.clear();
    for (const [place, write] of saw.entries()) this.#places.set(write, place);
    this.work += saw.length;
    let common = 0;
    while (common < saw.length && saw[common] === this.#spine[common]) common++;
    if (common === this.#spine.length) {
      this.#spine = saw;
      common = saw.length;
    }
    this.#onSpine.set(look, common);
  }

  /** Finds appends by one session that are out of order or have a gap between them. */
  #swapped(look: Look, unseen: (write: Write) => boolean): Missed | undefined {
    const type = 'monotonic-writes';
    const newest = new Map<number, Write>();
    for (const write of look.saw) {
      const before = newest.get(write.session);
      if (before !== undefined && before.seq > write.seq)
        return { type, write, instead: before, rule: 'order' };
      newest.set(write.session, write);
    }
    for (const [session, write] of newest) {
      const gap = this.#own.get(session)?.find((w) => w.seq < write.seq && unseen(w));
      if (gap !== undefined) return { type, write: gap, instead: write, rule: 'order' };
    }
    return undefined;
  }

  /** Finds an append that precedes an element that its session had already read. */
  #early(look: Look): Missed | undefined {
    const type = 'writes-follow-reads';
    const common = this.#onSpine.get(look) ?? 0;
    for (const [place, write] of look.saw.entries()) {
      const read = this.#read.get(write);
      if (read === undefined) continue;
      const { length } = read.saw;
      // The earlier read is almost always a prefix of this list.
      if (length <= place && length <= common && this.#onSpine.get(read) === length) continue;
      this.work += length;
      const late = read.saw.find((w) => (this.#places.get(w) ?? Infinity) > place);
      if (late !== undefined)
        return { type, write: late, instead: write, rule: 'follow', through: [read] };
    }
    return undefined;
  }
}
