/**
 * Checks etcd's watch guarantees. Changes must be delivered in revision order, exactly once and without gaps, and the
 * changes of one revision must be delivered together. A progress notification states that all changes up to a revision
 * have been delivered.
 *
 * `put` writes a value to a key and returns the revision of the change, or nothing if nothing changed. A value of the
 * form `[[key, value], …]` writes several keys at once. `watch` takes the starting revision and returns the changes
 * from there on as `[revision, key, value]`, interleaved with progress notifications `[revision]`.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { type Property, withResult } from './property.ts';
import { ValueIndex } from '../value-index.ts';
import { WatchChecker } from './watch-checker.ts';
import {
  type Change,
  eventsOf,
  isChange,
  isPut,
  isSuccessfulWatch,
  lastRevision,
  firstOutOfOrder,
  revisionOf,
  startRevision,
  writesOf,
} from './watch-operations.ts';
import { readRevisions } from './watch-revisions.ts';

export const watch: Property = {
  name: 'watch',
  demands: 'watchers receive every change exactly once and in order',
  requires: 'It requires put and watch operations that return revisions.',

  findUnreadable: (calls) => readRevisions(calls).unreadable,

  check(calls) {
    const checker = new WatchChecker(calls);
    const { revisions, findings } = checker;
    const { watches } = revisions;
    watches.forEach((each) => checker.check(each));
    const events = revisions.received.write.length;
    const lost = findings.count('lost-event');
    const metrics = { changes: revisions.index.size, watches: watches.length, events, lost };
    const { anomalies } = findings;
    return { observed: events, keys: revisions.countKeys(), anomalies, figures: metrics };
  },

  selectRelevant({ all }, evidence) {
    const suspects = evidence.filter(({ anomaly }) => anomaly.type === 'unexpected');
    if (suspects.length === 0) return [];
    const values = ValueIndex.of(
      suspects.flatMap(({ first }) => changesOf(first).map((c) => c[2])),
    );
    const isCited = (write: readonly [Value, Value]): boolean => values.has(write[1]);
    return all.filter((call) => isPut(call) && writesOf(call).some(isCited));
  },

  verify({ calls, anomaly, first: call, last: other }) {
    if (!isSuccessfulWatch(call)) return 'the anomaly does not refer to a watch';
    if (anomaly.type === 'disordered-event')
      return firstOutOfOrder(call) === -1 ? 'the watch received its revisions in order' : undefined;
    const ownChanges = changesOf(call);
    if (anomaly.type === 'unexpected') {
      const writes = calls.all.filter(isPut).flatMap(writesOf);
      const written = ValueIndex.of(writes.map(([key, value]) => [key, value]));
      const isWritten = ([, key, value]: Change): boolean => written.has([key, value]);
      return ownChanges.every(isWritten) ? 'every change was written' : undefined;
    }
    const otherChanges = changesOf(other);
    const own = ValueIndex.of(ownChanges);
    const others = ValueIndex.of(otherChanges);
    const otherRevisions = new Set(otherChanges.map(([revision]) => revision));
    const isViolated =
      anomaly.type === 'lost-event'
        ? otherChanges.some(
            (each) =>
              each[0] >= startRevision(call) && each[0] <= lastRevision(call) && !own.has(each),
          )
        : ownChanges.some((each) => otherRevisions.has(each[0]) && !others.has(each));
    return isViolated ? undefined : 'the two operations agree';
  },

  mutations(calls) {
    const known = readRevisions(calls);
    for (const call of calls.all) {
      const received = eventsOf(call);
      // Omitting a change is detectable only if another operation also reports that change.
      const at = received.findIndex(
        (each, i) =>
          isChange(each) &&
          i < received.length - 1 &&
          known.sourceOf(known.index.find(each[0])) !== call,
      );
      if (at === -1) continue;
      const upToRepeat = received.slice(0, at + 1);
      return [received.toSpliced(at, 1), [...upToRepeat, ...received.slice(at)]].map((result) =>
        withResult(calls, call, { result }),
      );
    }
    return [];
  },
};

/** Returns the changes that a put made or that a watch received. */
function changesOf(call: Call): readonly Change[] {
  const revision = isPut(call) ? revisionOf(call) : undefined;
  if (revision === undefined) return eventsOf(call).filter(isChange);
  return writesOf(call).map(([key, value]) => [revision, key, value]);
}
