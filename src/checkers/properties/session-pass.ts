/** Checks the reads of the non-linearizable keys against what their sessions knew. */
import type { KeyName } from '../calls.ts';
import { REPORTED_MAX } from './findings.ts';
import {
  type SessionKeys,
  type SessionRead,
  type Sessions,
  type Write,
  isSessionRead,
} from './session-history.ts';
import { Knowledge } from './session-knowledge.ts';
import { ListChecker } from './session-lists.ts';
import { RegisterChecker } from './session-registers.ts';
import type { Guarantee, SessionViolation } from './session-violation.ts';

/** The session check returns unknown after this many steps. */
export const WORK_MAX = 4e8;

/** Processes the steps of all sessions in an order in which every read follows the write that it observed. */
export class SessionPass {
  gaveUp = false;
  /**
   * The number of reads that violate each guarantee. Only the first few violations are kept in `found` and explained.
   */
  readonly counts = new Map<Guarantee, number>();
  readonly found: { readonly read: SessionRead; readonly missed: SessionViolation }[] = [];
  readonly #sessions: Sessions;
  readonly #knowledge: Knowledge;
  readonly #suspects = new Map<KeyName, RegisterChecker | ListChecker>();

  constructor(
    sessions: Sessions,
    objects: SessionKeys['objects'],
    included: readonly Guarantee[],
    suspects: ReadonlySet<KeyName>,
    areUpdatesLinearizable: boolean,
  ) {
    this.#sessions = sessions;
    this.#knowledge = new Knowledge(sessions, suspects);
    const isIncluded = (type: Guarantee): boolean => included.includes(type);
    for (const key of suspects)
      this.#suspects.set(
        key,
        objects.get(key)?.kind === 'list'
          ? new ListChecker(this.#knowledge, isIncluded)
          : new RegisterChecker(this.#knowledge, isIncluded, areUpdatesLinearizable),
      );
  }

  run(): void {
    this.gaveUp = this.#sessions.steps.some((step, i) => {
      if ((i & 1023) === 0 && this.#work() > WORK_MAX) return true;
      if (isSessionRead(step)) this.#read(step);
      else this.#write(step);
      return false;
    });
  }

  #write(write: Write): void {
    const key = this.#suspects.get(write.key);
    if (key instanceof ListChecker) key.recordInvocation(write);
    this.#knowledge.recordWrite(write);
    if (write.isAcknowledged) key?.recordAcknowledgment(write);
  }

  #read(read: SessionRead): void {
    // A read that contains an element must also contain what the appending session had observed of the list.
    if (read.list) this.#knowledge.recordRead(read);
    const missed = this.#suspects.get(read.key)?.checkRead(read);
    if (missed !== undefined) {
      this.counts.set(missed.type, (this.counts.get(missed.type) ?? 0) + 1);
      if (this.found.length < REPORTED_MAX) this.found.push({ read, missed });
    }
    if (!read.list) this.#knowledge.recordRead(read);
    this.#knowledge.stepDone(read.session);
  }

  #work(): number {
    let work = ENTRIES_PER_NODE * this.#knowledge.work;
    for (const key of this.#suspects.values()) work += key.work;
    return work;
  }
}

/** The number of entries in one tree node of a vector clock, which is the cost of visiting that node. */
const ENTRIES_PER_NODE = 16;
