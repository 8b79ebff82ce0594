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
import { type Call, idOf, isFailed, isOk, said } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { type Calls, type Property, anomalyOf, answering } from './property.ts';

type Change = readonly [revision: number, key: Value, value: Value];
type Bookmark = readonly [revision: number];

/** The changes of one revision, and the operation that reveals them. */
interface Known {
  readonly call: Call;
  readonly changes: readonly Change[];
}

export const watch: Property = {
  name: 'watch',
  demands: 'watchers receive every change exactly once and in order',
  wants: 'It requires put and watch operations that return revisions.',

  judge(calls) {
    const known = knownOf(calls);
    const revisions = [...known.keys()].toSorted((a, b) => a - b);
    const writes = calls.all.filter(isPut).flatMap(writesOf);
    const written = new Set(writes.map(idOf));
    const watches = calls.all.filter((call) => answerOf(call) !== undefined);
    const anomalies = watches.flatMap((call) => [
      ...outOfOrder(call),
      ...strange(call, known, written),
      ...leftOut(call, known, revisions),
    ]);
    const events = watches.reduce((sum, call) => sum + changesOf(call).length, 0);
    const lost = anomalies.filter(({ type }) => type === 'lost-event').length;
    const figures = { changes: known.size, watches: watches.length, events, lost };
    const keys = new Set(writes.map(([key]) => idOf(key)));
    return { observed: events, keys: keys.size, anomalies, figures };
  },

  verify({ calls, anomaly, first: call, last: other }) {
    const answer = answerOf(call);
    if (answer === undefined) return 'it does not refer to a watch';
    if (anomaly.type === 'disordered-event')
      return breakIn(call) === -1 ? 'its revisions are in order' : undefined;
    const own = changesOf(call);
    const isWritten = ([, ...change]: Change): boolean =>
      calls.all.some(
        (each) => isPut(each) && writesOf(each).some((write) => idOf(write) === idOf(change)),
      );
    if (anomaly.type === 'unexpected')
      return own.every(isWritten) ? 'every change was written' : undefined;
    const theirs = changesOf(other);
    const last = answer.at(-1)?.[0] ?? 0;
    const broken =
      anomaly.type === 'lost-event'
        ? theirs.some((each) => each[0] >= fromOf(call) && each[0] <= last && !has(own, each))
        : own.some((each) => theirs.some(([at]) => at === each[0]) && !has(theirs, each));
    return broken ? undefined : 'the two operations agree';
  },

  plants(calls) {
    const known = knownOf(calls);
    for (const call of calls.all) {
      const answer = answerOf(call) ?? [];
      // Pick a change that another operation also reveals.
      const at = answer.findIndex(
        (each, i) => isChange(each) && i < answer.length - 1 && known.get(each[0])?.call !== call,
      );
      if (at === -1) continue;
      const again = answer.slice(0, at + 1);
      return [answer.toSpliced(at, 1), [...again, ...answer.slice(at)]].map((result) =>
        answering(calls, call, { result }),
      );
    }
    return [];
  },
};

function fromOf({ invoke }: Call): number {
  return typeof invoke.value === 'number' ? invoke.value : 0;
}

function isChange(each: Change | Bookmark): each is Change {
  return each.length === 3;
}

function has(changes: readonly Change[], change: Change): boolean {
  return changes.some((each) => idOf(each) === idOf(change));
}

/** Returns the events that a watch received, or undefined if the call is not a watch with such a result. */
function answerOf(call: Call): readonly (Change | Bookmark)[] | undefined {
  const result = isOk(call) && call.invoke.f === 'watch' ? call.end?.result : undefined;
  if (!Array.isArray(result)) return undefined;
  const all = result as readonly Value[];
  const fits = all.every(
    (each) => Array.isArray(each) && [1, 3].includes(each.length) && typeof each[0] === 'number',
  );
  return fits ? (all as unknown as readonly (Change | Bookmark)[]) : undefined;
}

function isPut(call: Call): boolean {
  return call.invoke.f === 'put' && !isFailed(call);
}

/** Returns the keys and values that the call may have written. */
function writesOf({ invoke: { key, value } }: Call): readonly (readonly [Value, Value])[] {
  return Array.isArray(value) && value.every(Array.isArray)
    ? (value as unknown as readonly (readonly [Value, Value])[])
    : [[key ?? null, value]];
}

/** Returns the changes that an operation reveals. */
function changesOf(call: Call): readonly Change[] {
  const revision = call.end?.result;
  if (isPut(call) && isOk(call) && typeof revision === 'number')
    return writesOf(call).map(([key, value]) => [revision, key, value]);
  return (answerOf(call) ?? []).filter(isChange);
}

/** Collects the changes of each revision, preferring the `put` that created it as the source. */
function knownOf({ all }: Calls): ReadonlyMap<number, Known> {
  const known = new Map<number, Known>();
  for (const call of [...all.filter(isPut), ...all.filter((each) => !isPut(each))])
    for (const [revision, changes] of Map.groupBy(changesOf(call), ([at]) => at))
      if (!known.has(revision)) known.set(revision, { call, changes });
  return known;
}

/** Returns the index of the first out-of-order event, or −1. */
function breakIn(call: Call): number {
  const answer = answerOf(call) ?? [];
  return answer.findIndex((each, i) => !follows(answer[i - 1] ?? [fromOf(call) - 1], each));
}

/**
 * Returns whether `next` may follow `before`. Different keys may share a revision, but none of its changes may follow
 * its progress notification.
 */
function follows(before: Change | Bookmark, next: Change | Bookmark): boolean {
  if (next[0] !== before[0]) return next[0] > before[0];
  return !isChange(next) || (isChange(before) && idOf(before[1]) !== idOf(next[1]));
}

function outOfOrder(call: Call): Anomaly[] {
  const at = breakIn(call);
  const answer = answerOf(call) ?? [];
  const each = answer[at];
  if (each === undefined) return [];
  const before = answer[at - 1];
  const [what, was] = [each, before].map(
    (one) => one && `${isChange(one) ? 'revision' : 'a progress notification at'} ${one[0]}`,
  );
  const why = was === undefined ? `began with ${what}` : `received ${what} after ${was}`;
  return [anomalyOf('disordered-event', `${said(call)} ${why}.`, [call])];
}

function strange(
  call: Call,
  known: ReadonlyMap<number, Known>,
  written: ReadonlySet<number | string>,
): Anomaly[] {
  for (const change of changesOf(call)) {
    const [revision, key, value] = change;
    const shown = `${said(call)} received ${JSON.stringify(value)} for key ${JSON.stringify(key)} at revision ${revision}`;
    if (!written.has(idOf([key, value])))
      return [anomalyOf('unexpected', `${shown}, but that value was never written to it.`, [call])];
    const other = known.get(revision) as Known;
    if (!has(other.changes, change)) {
      const why = `${shown}, but ${said(other.call)} reports a different change at that revision.`;
      return [anomalyOf('different-event', why, [call, other.call])];
    }
  }
  return [];
}

/** Reports the first revision that the watch skipped, wholly or partly, although another operation reveals it. */
function leftOut(
  call: Call,
  known: ReadonlyMap<number, Known>,
  revisions: readonly number[],
): Anomaly[] {
  const last = answerOf(call)?.at(-1)?.[0] ?? 0;
  const own = Map.groupBy(changesOf(call), ([revision]) => revision);
  const missing = revisions.filter((at) => {
    if (at < fromOf(call) || at > last) return false;
    const [came, all] = [own.get(at) ?? [], (known.get(at) as Known).changes];
    return came.length < all.length && came.every((change) => has(all, change));
  });
  const [first] = missing;
  if (first === undefined) return [];
  const { call: other } = known.get(first) as Known;
  const more = missing.length === 1 ? '' : `, and ${missing.length - 1} more`;
  const why = `${said(call)} reached revision ${last} but skipped revision ${first}, which ${said(other)} reported${more}.`;
  return [anomalyOf('lost-event', why, [call, other])];
}
