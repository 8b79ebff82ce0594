/** Finds the weakest guarantee that a register read violates. */
import { within } from '../../base/within.ts';
import type { Look, Write } from './session-history.ts';
import type { Knowledge } from './session-knowledge.ts';
import type { Guarantee, Missed } from './session-missed.ts';

/** The state kept for a register on which a guarantee may be violated. */
export class RegisterPast {
  /** The number of writes examined, which is used to limit the cost of the check. */
  work = 0;
  readonly #knowledge: Knowledge;
  readonly #wants: (type: Guarantee) => boolean;
  /** The acknowledged writes in invocation order, overall and per session. */
  readonly #sure: Write[] = [];
  readonly #own = new Map<number, Write[]>();
  /** For each session, its last read and its last read of each write. */
  readonly #looks = new Map<number, { last: Look; readonly seen: Map<Write | undefined, Look> }>();

  constructor(knowledge: Knowledge, wants: (type: Guarantee) => boolean) {
    this.#knowledge = knowledge;
    this.#wants = wants;
  }

  wrote(write: Write): void {
    this.#sure.push(write);
    within(this.#own, write.session, () => []).push(write);
  }

  look(look: Look): Missed | undefined {
    const missed = this.#missed(look);
    const { session, saw } = look;
    const looks = within(this.#looks, session, () => ({ last: look, seen: new Map() }));
    looks.last = look;
    looks.seen.set(saw[0], look);
    return missed;
  }

  #missed(look: Look): Missed | undefined {
    const [saw] = look.saw;
    const own = lastUpTo(this.#own.get(look.session) ?? [], look.seq, look);
    if (this.#wants('read-your-writes') && own !== undefined && own !== saw && older(saw, own))
      return { type: 'read-your-writes', write: own, instead: saw, rule: 'missing' };
    const looks = this.#looks.get(look.session);
    const before = looks?.last.saw[0] === saw ? undefined : looks?.last.saw[0];
    if (this.#wants('monotonic-reads') && before !== undefined && looks !== undefined) {
      const type = 'monotonic-reads';
      if (saw === undefined) return { type, write: before, rule: 'missing' };
      const again = looks.seen.get(saw);
      if (again !== undefined)
        return { type, write: before, instead: saw, rule: 'again', through: [again, looks.last] };
    }
    for (const type of ['pram', 'causal'] as const) {
      if (!this.#wants(type)) continue;
      const behind = (write: Write): boolean =>
        older(saw, write) || (type === 'causal' && this.#knowledge.before(saw, write));
      const write =
        this.#knownBehind(look, type, behind) ??
        // An observed write took effect even if it was never acknowledged.
        (before !== undefined && behind(before) ? before : undefined);
      if (write !== undefined) return { type, write, instead: saw, rule: 'missing' };
    }
    return undefined;
  }

  /** Finds a write that the session knows of and that is newer than the one it observed. */
  #knownBehind(
    look: Look,
    type: 'pram' | 'causal',
    behind: (write: Write) => boolean,
  ): Write | undefined {
    const [saw] = look.saw;
    // Under PRAM, only later writes from the same session are known to be newer.
    const writes =
      type === 'pram' && saw !== undefined ? (this.#own.get(saw.session) ?? []) : this.#sure;
    for (let i = writes.length - 1; i >= 0; i--) {
      const write = writes[i] as Write;
      // The remaining writes were invoked before the observed one, so they cannot be newer.
      if (saw !== undefined && write.id <= saw.id) return undefined;
      this.work++;
      if (
        write.call !== look.call &&
        this.#knowledge.knows(type, look.session, write) &&
        behind(write)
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
function older(saw: Write | undefined, write: Write): boolean {
  return saw === undefined || (saw.session === write.session && saw.seq < write.seq);
}

/** Returns the last write up to a position in its session, excluding the reading operation's own write. */
function lastUpTo(writes: readonly Write[], seq: number, look: Look): Write | undefined {
  let at = writes.length - 1;
  while (at >= 0 && ((writes[at] as Write).seq > seq || (writes[at] as Write).call === look.call))
    at--;
  return writes[at];
}
