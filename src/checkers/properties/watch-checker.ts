/** Finds the watches that received changes out of order, received wrong changes or skipped some. */
import { type Call, describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import { type Calls, createAnomaly } from './property.ts';
import { ValueIndex, isSameValue } from '../value-index.ts';
import {
  type Change,
  type Revisions,
  type WatchEvent,
  eventsOf,
  isChange,
  lastRevision,
  readRevisions,
  startRevision,
} from './watch-revisions.ts';

/** Returns the index of the first event that a watch received out of order, or −1 if there is none. */
export function firstOutOfOrder(call: Call): number {
  const received = eventsOf(call);
  let before: WatchEvent = [startRevision(call) - 1];
  let inRevision: ValueIndex | undefined;
  for (let i = 0; i < received.length; before = received[i++] as WatchEvent) {
    const each = received[i] as WatchEvent;
    if (!follows(before, each)) return i;
    if (each[0] !== before[0]) inRevision?.clear();
    if (each[0] !== before[0] || !isChange(each)) continue;
    // Other changes of the same revision may separate a change from its duplicate.
    (inRevision ??= new ValueIndex()).add(before);
    if (inRevision.has(each)) return i;
  }
  return -1;
}

/**
 * Returns whether a watch may deliver the event `next` directly after `before`. Changes to different keys may share a
 * revision, but no change may follow the progress notification for its revision.
 */
function follows(before: WatchEvent, next: WatchEvent): boolean {
  if (next[0] !== before[0]) return next[0] > before[0];
  return !isChange(next) || (isChange(before) && !isSameValue(before[1], next[1]));
}

/** Compares each watch with the known revisions. It reports at most one anomaly of each kind per watch. */
export class WatchChecker {
  readonly revisions: Revisions;
  readonly findings: Findings;
  /** The number of changes that the watches received. */
  events = 0;
  /** By revision ID: the last watch that received any of its changes, and how many more that watch has to receive. */
  readonly #receivedBy: Int32Array;
  readonly #outstanding: Int32Array;
  #watch = 0;

  constructor(calls: Calls) {
    this.revisions = readRevisions(calls);
    this.findings = new Findings(calls);
    this.#receivedBy = new Int32Array(this.revisions.index.size);
    this.#outstanding = new Int32Array(this.revisions.index.size);
  }

  check(call: Call): void {
    const { revisions, findings } = this;
    const at = firstOutOfOrder(call);
    if (at !== -1) {
      const form = isChange(eventsOf(call)[at] as WatchEvent)
        ? 'a change'
        : 'a progress notification';
      findings.add('disordered-event', call, () => outOfOrderAnomaly(call, at), form);
    }
    this.#watch++;
    const [first, last] = [startRevision(call), lastRevision(call)];
    let [complete, isWrong] = [0, false];
    for (const event of eventsOf(call)) {
      if (!isChange(event)) continue;
      this.events++;
      const id = revisions.index.find(event[0]);
      const write = revisions.findWrite(event);
      const agrees = revisions.includes(id, write);
      if (this.#receive(id, agrees) && event[0] >= first && event[0] <= last) complete++;
      if (isWrong || (agrees && revisions.wasWritten(write))) continue;
      isWrong = true;
      this.#reportWrong(
        call,
        event,
        revisions.wasWritten(write) ? revisions.sourceOf(id) : undefined,
      );
    }
    // Revisions are mostly consecutive integers, in which case a complete watch needs no search.
    if (revisions.areIntegers && complete > last - first) return;
    const expected = revisions.between(first, last);
    if (complete >= expected.length) return;
    const skipped = this.#findSkipped(expected);
    const explain = (): Anomaly =>
      this.#skippedAnomaly(call, skipped, expected.length - complete - 1);
    findings.add(
      'lost-event',
      call,
      explain,
      skipped === first ? 'at the start of a watch' : 'during a watch',
    );
  }

  /**
   * Records a change, and returns whether it completes its revision. A change that contradicts the source does so too,
   * because that revision is reported as different rather than as skipped.
   */
  #receive(id: number, agrees: boolean): boolean {
    const isFirst = this.#receivedBy[id] !== this.#watch;
    const before = isFirst ? this.revisions.countChanges(id) : (this.#outstanding[id] as number);
    this.#receivedBy[id] = this.#watch;
    this.#outstanding[id] = agrees && before > 0 ? before - 1 : 0;
    return before > 0 && this.#outstanding[id] === 0;
  }

  /** Reports a change that the operation `source` contradicts or, without a source, that was never written. */
  #reportWrong(call: Call, [revision, key, value]: Change, source: Call | undefined): void {
    const type = source === undefined ? 'unexpected' : 'different-event';
    this.findings.add(type, source ?? call, () => {
      const shown = `${describeInvocation(call)} received ${JSON.stringify(value)} for key ${JSON.stringify(key)} at revision ${revision}`;
      if (source === undefined)
        return createAnomaly(type, `${shown}, but that value was never written to it.`, [call]);
      const why = `${shown}, but ${describeInvocation(source)} reports a different change at that revision.`;
      return createAnomaly(type, why, [call, source]);
    });
  }

  /** Returns the first revision that the watch skipped, wholly or partly, although another operation reported it. */
  #findSkipped(expected: Float64Array): number | undefined {
    return expected.find((revision) => {
      const id = this.revisions.index.find(revision);
      return this.#receivedBy[id] !== this.#watch || this.#outstanding[id] !== 0;
    });
  }

  #skippedAnomaly(call: Call, first: number | undefined, others: number): Anomaly {
    const other = this.revisions.sourceOf(this.revisions.index.find(first));
    const more = others === 0 ? '' : `, and ${others} more`;
    const why = `${describeInvocation(call)} reached revision ${lastRevision(call)} but skipped revision ${first}, which ${describeInvocation(other)} reported${more}.`;
    return createAnomaly('lost-event', why, [call, other]);
  }
}

function outOfOrderAnomaly(call: Call, at: number): Anomaly {
  const received = eventsOf(call);
  const [what, was] = [received[at], received[at - 1]].map(
    (event) =>
      event && `${isChange(event) ? 'revision' : 'a progress notification at'} ${event[0]}`,
  );
  const why = was === undefined ? `began with ${what}` : `received ${what} after ${was}`;
  return createAnomaly('disordered-event', `${describeInvocation(call)} ${why}.`, [call]);
}
