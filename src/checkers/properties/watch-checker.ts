/** Finds the watches that received changes out of order, received wrong changes or skipped some. */
import { type Call, describeInvocation } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import { type Calls, createAnomaly } from './property.ts';
import {
  type Change,
  type WatchEvent,
  eventsOf,
  isChange,
  lastRevision,
} from './watch-operations.ts';
import { type Revisions, type Watch, readRevisions } from './watch-revisions.ts';

/** Compares each watch with the known revisions. It reports at most one anomaly of each kind per watch. */
export class WatchChecker {
  readonly revisions: Revisions;
  readonly findings: Findings;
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

  check({ call, first, last, outOfOrder: at, from, to }: Watch): void {
    const { revisions, findings } = this;
    if (at !== -1) {
      const form = isChange(eventsOf(call)[at] as WatchEvent)
        ? 'a change'
        : 'a progress notification';
      findings.add('disordered-event', call, () => outOfOrderAnomaly(call, at), form);
    }
    this.#watch++;
    const { received, index } = revisions;
    let complete = 0;
    let isWrong = false;
    for (let i = from; i < to; i++) {
      const id = received.revision.items[i] as number;
      const write = received.write.items[i] as number;
      const revision = index.valueAt(id) as number;
      const agrees = revisions.includes(id, write);
      if (this.#receive(id, agrees) && revision >= first && revision <= last) complete++;
      if (isWrong || (agrees && revisions.wasWritten(write))) continue;
      isWrong = true;
      this.#reportWrong(
        call,
        eventsOf(call).filter(isChange)[i - from] as Change,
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
