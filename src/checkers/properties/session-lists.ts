/** Finds the weakest guarantee that a list read violates. The list reveals the order in which writes were applied. */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { SessionRead, Write } from './session-history.ts';
import type { Knowledge } from './session-knowledge.ts';
import type { Guarantee, SessionViolation } from './session-violation.ts';

/** The state kept for a list on which a guarantee may be violated. */
export class ListPast {
  /** The number of elements examined, which is used to limit the cost of the check. */
  work = 0;
  readonly #knowledge: Knowledge;
  readonly #isIncluded: (type: Guarantee) => boolean;
  /** The acknowledged appends of each session, in order. */
  readonly #appendsBySession = new Map<number, Write[]>();
  /** The last read of each session, and for each append, the preceding read by its session. */
  readonly #last = new Map<number, SessionRead>();
  readonly #read = new Map<Write, SessionRead>();
  /**
   * The spine is the latest read that extends the previous spine. `#onSpine` holds each read's common prefix length
   * with it.
   */
  #spine: readonly Write[] = [];
  readonly #onSpine = new Map<SessionRead, number>();
  /** The position of each element in the list that is being checked. */
  readonly #positions = new Map<Write, number>();

  constructor(knowledge: Knowledge, isIncluded: (type: Guarantee) => boolean) {
    this.#knowledge = knowledge;
    this.#isIncluded = isIncluded;
  }

  /** Records what the session had read when it invoked an append, whether or not the append was acknowledged. */
  sent(write: Write): void {
    const read = this.#last.get(write.session);
    if (read !== undefined) this.#read.set(write, read);
  }

  wrote(write: Write): void {
    getOrCreate(this.#appendsBySession, write.session, () => []).push(write);
  }

  checkRead(look: SessionRead): SessionViolation | undefined {
    this.#indexPositions(look);
    const missed = this.#findViolation(look);
    this.#last.set(look.session, look);
    return missed;
  }

  #findViolation(look: SessionRead): SessionViolation | undefined {
    const unseen = (write: Write): boolean => {
      this.work++;
      return !this.#positions.has(write);
    };
    if (this.#isIncluded('read-your-writes')) {
      const write = this.#appendsBySession.get(look.session)?.find(unseen);
      if (write !== undefined) return { type: 'read-your-writes', write, rule: 'missing' };
    }
    if (this.#isIncluded('monotonic-reads')) {
      const write = this.#last.get(look.session)?.saw.find(unseen);
      if (write !== undefined) return { type: 'monotonic-reads', write, rule: 'missing' };
    }
    const disorder =
      (this.#isIncluded('monotonic-writes')
        ? this.#findReorderedWrites(look, unseen)
        : undefined) ??
      (this.#isIncluded('writes-follow-reads') ? this.#findWriteBeforeRead(look) : undefined);
    if (disorder !== undefined) return disorder;
    for (const type of ['pram', 'causal'] as const) {
      if (!this.#isIncluded(type)) continue;
      for (const writes of this.#appendsBySession.values()) {
        const write = writes.find(unseen);
        if (write !== undefined && this.#knowledge.knows(type, look.session, write))
          return { type, write, rule: 'missing' };
      }
    }
    return undefined;
  }

  #indexPositions(look: SessionRead): void {
    const { saw } = look;
    this.#positions.clear();
    for (const [position, write] of saw.entries()) this.#positions.set(write, position);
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
  #findReorderedWrites(
    look: SessionRead,
    unseen: (write: Write) => boolean,
  ): SessionViolation | undefined {
    const type = 'monotonic-writes';
    const newest = new Map<number, Write>();
    for (const write of look.saw) {
      const before = newest.get(write.session);
      if (before !== undefined && before.seq > write.seq)
        return { type, write, instead: before, rule: 'order' };
      newest.set(write.session, write);
    }
    for (const [session, write] of newest) {
      const gap = this.#appendsBySession.get(session)?.find((w) => w.seq < write.seq && unseen(w));
      if (gap !== undefined) return { type, write: gap, instead: write, rule: 'order' };
    }
    return undefined;
  }

  /** Finds an append that precedes an element that its session had already read. */
  #findWriteBeforeRead(look: SessionRead): SessionViolation | undefined {
    const type = 'writes-follow-reads';
    const common = this.#onSpine.get(look) ?? 0;
    for (const [position, write] of look.saw.entries()) {
      const read = this.#read.get(write);
      if (read === undefined) continue;
      const { length } = read.saw;
      // The earlier read is almost always a prefix of this list.
      if (length <= position && length <= common && this.#onSpine.get(read) === length) continue;
      this.work += length;
      const late = read.saw.find((w) => (this.#positions.get(w) ?? Infinity) > position);
      if (late !== undefined)
        return { type, write: late, instead: write, rule: 'follow', through: [read] };
    }
    return undefined;
  }
}
