/**
 * Finds the weakest session guarantee that a read of a list violates. A list reveals the order in which writes were
 * applied.
 */
import type { SessionRead, Write } from './session-history.ts';
import type { Knowledge } from './session-knowledge.ts';
import type { Guarantee, SessionViolation } from './session-violation.ts';

/** Checks the reads of one non-linearizable list against the session guarantees. */
export class ListChecker {
  /** The number of elements examined, which is used to limit the cost of the check. */
  work = 0;
  readonly #knowledge: Knowledge;
  readonly #isIncluded: (type: Guarantee) => boolean;
  /** The acknowledged appends of each session, in order. */
  readonly #appendsBySession = new Map<number, Write[]>();
  /**
   * `#lastRead` is each session's latest read, and `#readBeforeAppend` the read that preceded each append in its
   * session.
   */
  readonly #lastRead = new Map<number, SessionRead>();
  readonly #readBeforeAppend = new Map<Write, SessionRead>();
  /**
   * The reference list is replaced whenever a read extends it. `#commonPrefix` holds the number of leading elements
   * that each read shares with the reference list, so that two reads can be compared in constant time.
   */
  #reference: readonly Write[] = [];
  readonly #commonPrefix = new Map<SessionRead, number>();
  /** The position of each element in the list that is being checked. A repeated element has its first position. */
  readonly #positions = new Map<Write, number>();

  constructor(knowledge: Knowledge, isIncluded: (type: Guarantee) => boolean) {
    this.#knowledge = knowledge;
    this.#isIncluded = isIncluded;
  }

  /** Records what the session had read when it invoked an append, whether or not the append was acknowledged. */
  recordInvocation(write: Write): void {
    const earlier = this.#lastRead.get(write.session);
    if (earlier !== undefined) this.#readBeforeAppend.set(write, earlier);
  }

  recordAcknowledgment(write: Write): void {
    this.#appendsBySession.getOrInsertComputed(write.session, () => []).push(write);
  }

  checkRead(read: SessionRead): SessionViolation | undefined {
    this.#indexPositions(read);
    const missed = this.#findViolation(read);
    this.#lastRead.set(read.session, read);
    return missed;
  }

  #findViolation(read: SessionRead): SessionViolation | undefined {
    const unseen = (write: Write): boolean => {
      this.work++;
      return !this.#positions.has(write);
    };
    if (this.#isIncluded('read-your-writes')) {
      const write = this.#appendsBySession.get(read.session)?.find(unseen);
      if (write !== undefined) return { type: 'read-your-writes', write, rule: 'missing' };
    }
    if (this.#isIncluded('monotonic-reads')) {
      const write = this.#lastRead.get(read.session)?.saw.find(unseen);
      if (write !== undefined) return { type: 'monotonic-reads', write, rule: 'missing' };
    }
    const disorder =
      (this.#isIncluded('monotonic-writes')
        ? this.#findReorderedWrites(read, unseen)
        : undefined) ??
      (this.#isIncluded('writes-follow-reads') ? this.#findWriteBeforeRead(read) : undefined);
    if (disorder !== undefined) return disorder;
    for (const type of ['pram', 'causal'] as const) {
      if (!this.#isIncluded(type)) continue;
      for (const writes of this.#appendsBySession.values()) {
        const write = writes.find(unseen);
        if (write !== undefined && this.#knowledge.knows(type, read.session, write))
          return { type, write, rule: 'missing' };
      }
    }
    return undefined;
  }

  #indexPositions(read: SessionRead): void {
    const { saw } = read;
    this.#positions.clear();
    for (let i = saw.length - 1; i >= 0; i--) this.#positions.set(saw[i] as Write, i);
    this.work += saw.length;
    let common = 0;
    while (common < saw.length && saw[common] === this.#reference[common]) common++;
    if (common === this.#reference.length) {
      this.#reference = saw;
      common = saw.length;
    }
    this.#commonPrefix.set(read, common);
  }

  /** Finds appends by one session that are out of order or have a gap between them. */
  #findReorderedWrites(
    read: SessionRead,
    unseen: (write: Write) => boolean,
  ): SessionViolation | undefined {
    const type = 'monotonic-writes';
    const newest = new Map<number, Write>();
    for (const [position, write] of read.saw.entries()) {
      // A repeated element does not change the order in which the appends first took effect.
      if (this.#positions.get(write) !== position) continue;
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

  /** Finds an append that the list places before an element that the appending session had already read. */
  #findWriteBeforeRead(read: SessionRead): SessionViolation | undefined {
    const type = 'writes-follow-reads';
    const common = this.#commonPrefix.get(read) ?? 0;
    for (const [position, write] of read.saw.entries()) {
      const earlier = this.#readBeforeAppend.get(write);
      if (earlier === undefined) continue;
      const { length } = earlier.saw;
      // The earlier read is usually a prefix of the current one, in which case its elements need no scan.
      if (length <= position && length <= common && this.#commonPrefix.get(earlier) === length)
        continue;
      this.work += length;
      const late = earlier.saw.find((w) => (this.#positions.get(w) ?? Infinity) > position);
      if (late !== undefined)
        return { type, write: late, instead: write, rule: 'follow', through: [earlier] };
    }
    return undefined;
  }
}
