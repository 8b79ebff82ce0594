/** Finds the weakest session guarantee that a read of a register violates. */
import { NONE, ValueIndex, isSameValue } from '../value-index.ts';
import { type SessionRead, type Write, seenBy } from './session-history.ts';
import type { Knowledge } from './session-knowledge.ts';
import type { Guarantee, SessionViolation } from './session-violation.ts';

/** Checks the reads of one non-linearizable register against the session guarantees. */
export class RegisterChecker {
  /** The number of writes examined, which is used to limit the cost of the check. */
  work = 0;
  readonly #knowledge: Knowledge;
  readonly #isIncluded: (type: Guarantee) => boolean;
  readonly #areUpdatesLinearizable: boolean;
  /** The acknowledged writes in invocation order, overall and per session. */
  readonly #acknowledged: Write[] = [];
  readonly #writesBySession = new Map<number, Write[]>();
  /** For each session, its latest read of the register. */
  readonly #lastRead = new Map<number, SessionRead>();
  /** The IDs of the writes that each session has read, in the scope of that session, and the latest such reads. */
  readonly #seen = new ValueIndex();
  readonly #seenBy: SessionRead[] = [];

  constructor(
    knowledge: Knowledge,
    isIncluded: (type: Guarantee) => boolean,
    areUpdatesLinearizable: boolean,
  ) {
    this.#areUpdatesLinearizable = areUpdatesLinearizable;
    this.#knowledge = knowledge;
    this.#isIncluded = isIncluded;
  }

  recordAcknowledgment(write: Write): void {
    this.#acknowledged.push(write);
    this.#writesBySession.getOrInsertComputed(write.session, () => []).push(write);
  }

  checkRead(read: SessionRead): SessionViolation | undefined {
    const missed = this.#findViolation(read);
    this.#lastRead.set(read.session, read);
    const observed = read.saw[0];
    if (observed !== undefined) this.#seenBy[this.#seen.add(observed.id, read.session)] = read;
    return missed;
  }

  #findViolation(read: SessionRead): SessionViolation | undefined {
    const observed = read.saw[0];
    const ownWrite = lastUpTo(this.#writesBySession.get(read.session) ?? [], read.seq, read);
    if (
      this.#isIncluded('read-your-writes') &&
      ownWrite !== undefined &&
      ownWrite !== observed &&
      isOlder(observed, ownWrite)
    )
      return { type: 'read-your-writes', write: ownWrite, instead: observed, rule: 'missing' };
    const last = this.#lastRead.get(read.session);
    const before = last?.saw[0] === observed ? undefined : last?.saw[0];
    if (this.#isIncluded('monotonic-reads') && before !== undefined && last !== undefined) {
      const type = 'monotonic-reads';
      if (observed === undefined) return { type, write: before, rule: 'missing' };
      const again = this.#seen.find(observed.id, read.session);
      if (again !== NONE)
        return {
          type,
          write: before,
          instead: observed,
          rule: 'again',
          through: [this.#seenBy[again] as SessionRead, last],
        };
    }
    return (
      this.#findOverwritten('read-your-writes', observed, ownWrite, undefined) ??
      this.#findOverwritten('monotonic-reads', observed, before, last) ??
      this.#findMissed(read, 'pram', before) ??
      this.#findMissed(read, 'causal', before)
    );
  }

  /** Finds a read of a value that precedes `write` in every linearization of the updates. `via` observed `write`. */
  #findOverwritten(
    type: Guarantee,
    observed: Write | undefined,
    write: Write | undefined,
    via: SessionRead | undefined,
  ): SessionViolation | undefined {
    if (!this.#areUpdatesLinearizable || !this.#isIncluded(type) || !observed || !write)
      return undefined;
    const replaced = seenBy(write.call);
    const isReplaced = replaced !== undefined && isSameValue(replaced, observed.value);
    return isReplaced || observed.call.ret < write.call.call
      ? { type, write, instead: observed, rule: 'overwritten', through: via ? [via] : [] }
      : undefined;
  }

  /** `before` is the write that the session's previous read observed, if that is a different one. */
  #findMissed(
    read: SessionRead,
    type: 'pram' | 'causal',
    before: Write | undefined,
  ): SessionViolation | undefined {
    if (!this.#isIncluded(type)) return undefined;
    const observed = read.saw[0];
    const write =
      this.#findNewerKnown(read, type) ??
      // An observed write took effect even if it was never acknowledged.
      (before !== undefined && this.#isNewer(type, before, observed) ? before : undefined);
    return write && { type, write, instead: observed, rule: 'missing' };
  }

  #isNewer(type: 'pram' | 'causal', write: Write, observed: Write | undefined): boolean {
    return (
      isOlder(observed, write) || (type === 'causal' && this.#knowledge.before(observed, write))
    );
  }

  /** Finds a write that the reading session knows of and that is newer than the write that the read returned. */
  #findNewerKnown(read: SessionRead, type: 'pram' | 'causal'): Write | undefined {
    const observed = read.saw[0];
    // Under PRAM, only later writes from the same session are known to be newer.
    const writes =
      type === 'pram' && observed !== undefined
        ? (this.#writesBySession.get(observed.session) ?? [])
        : this.#acknowledged;
    for (let i = writes.length - 1; i >= 0; i--) {
      const write = writes[i] as Write;
      // The remaining writes were invoked before the observed one, so they cannot be newer.
      if (observed !== undefined && write.id <= observed.id) return undefined;
      this.work++;
      if (
        write.call !== read.call &&
        this.#knowledge.knows(type, read.session, write) &&
        this.#isNewer(type, write, observed)
      )
        return write;
    }
    return undefined;
  }
}

/**
 * Returns whether `observed` is known to be older than `write`, because it is the initial value or earlier in the same
 * session.
 */
function isOlder(observed: Write | undefined, write: Write): boolean {
  return observed === undefined || (observed.session === write.session && observed.seq < write.seq);
}

/** Returns a session's last write at or before position `seq`, excluding the reading operation's own write. */
function lastUpTo(writes: readonly Write[], seq: number, read: SessionRead): Write | undefined {
  let at = writes.length - 1;
  while (at >= 0 && ((writes[at] as Write).seq > seq || (writes[at] as Write).call === read.call))
    at--;
  return writes[at];
}
