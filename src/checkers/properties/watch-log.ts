/**
 * The `watch` workload of Jepsen's etcd test. Writers put unique values into one key. Each watcher repeatedly watches
 * that key, starting at the first revision and resuming where it stopped. `watch` and `final-watch` return a map with
 * the `log` of values that arrived and the `revision` that the watcher has reached.
 *
 * Watchers must agree: each one's values are a prefix of the longest log, and equal revisions mean equal logs. That log
 * must in turn match the writes (`watch-log-writes.ts`).
 */
import { clientOf } from '../../history/event.ts';
import { given } from '../../base/given.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, type Id, isOk, valueId } from '../calls.ts';
import { listUnreadable, unreadableWrite } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import {
  type Calls,
  type Evidence,
  type Property,
  createAnomaly,
  nameOperation,
  oncePerHistory,
  withResult,
} from './property.ts';
import { isSameValue } from '../value-index.ts';
import {
  type Delivery,
  WriteIndex,
  compareWithWrites,
  verifyAgainstWrites,
} from './watch-log-writes.ts';
import { forEachCall } from '../prefetch.ts';

interface Watcher {
  readonly deliveries: Delivery[];
  /** The total number of values that were delivered. */
  length: number;
  /** The last successful watch, and the revision that it reached. */
  last: Call;
  revision: number;
}

export const watchLog: Property = {
  name: 'watch-log',
  demands: 'all watchers of a key receive the same values, in the order in which they were written',
  requires: 'It requires watch operations that return a revision and a log of values.',
  rawValues: true,

  // An unreadable result leaves a gap in the log of its watcher only, so each process is treated as a separate key.
  keysOf: ({ invoke }) => [clientOf(invoke)],

  findUnreadable: ({ all }) =>
    listUnreadable(all, (call) => {
      if (call.invoke.f === 'write') return undefined;
      if (!isWatch(call)) return unreadableWrite(call, 'is neither a write nor a watch');
      if (!isOk(call) || parseResult(call) !== undefined) return undefined;
      return unreadableWrite(call, 'did not return a revision and a log', [clientOf(call.invoke)]);
    }),

  check(calls) {
    const { all } = calls;
    const findings = new Findings(calls);
    const byProcess = new Map<Id, Watcher>();
    const finals = new Set<Id>();
    const index = new WriteIndex(all.length);
    const { writes } = index;
    forEachCall(all, (call) => {
      if (call.invoke.f === 'write') index.add(call);
      else recordWatch(byProcess, call);
      if (call.invoke.f === 'final-watch') finals.add(clientOf(call.invoke));
      if (wentBackwards(call)) findings.add('disordered-event', call, () => backwardsAnomaly(call));
    });
    const watchers = [...byProcess.values()].sort((a, b) => b.length - a.length);
    const [longest, ...others] = watchers;
    const disagreements = [
      ...others.flatMap((watcher) => compareWatchers(watcher, longest as Watcher) ?? []),
      compareWithWrites(longest?.deliveries ?? [], index) ?? [],
    ].flat();
    const events = watchers.reduce((sum, { length }) => sum + length, 0);
    return {
      observed: writes.length > 0 ? events : events - (longest?.length ?? 0),
      keys: 1,
      anomalies: [...disagreements, ...findings.anomalies],
      figures: { writes: writes.length, watchers: watchers.length, events },
      ...given({ inapplicable: explainDivergentFinals(finals, byProcess) }),
    };
  },

  selectRelevant({ all }, evidence) {
    const cited = evidence.flatMap(({ ops }) => ops.map(({ invoke }) => invoke));
    const processes = new Set(cited.map(({ process }) => process));
    const values = new Set([
      ...cited.map(({ value }) => valueId(value)),
      ...evidence.map(({ anomaly }) => anomaly.detail?.['value']),
    ]);
    return all.filter(({ invoke: { f, process, value } }) =>
      f === 'write' ? values.has(valueId(value)) : processes.has(process),
    );
  },

  verify(evidence) {
    const { anomaly, last } = evidence;
    if (anomaly.detail?.['rule'] === 'revision')
      return wentBackwards(last) ? undefined : 'the watch reported no error';
    if (anomaly.detail?.['rule'] === 'watchers') return verifyDisagreement(evidence);
    const ownLog = parseResult(last)?.log.map(valueId) ?? [];
    return verifyAgainstWrites(evidence, receivedBy(evidence.calls, last), ownLog);
  },

  /** Makes a watch return its first value twice, which is a violation provided that the value was written once. */
  mutations(calls) {
    const watch = calls.all.find((call) => (parseResult(call)?.log.length ?? 0) > 0);
    const { revision = 0, log = [] } = (watch && parseResult(watch)) ?? {};
    const writes = calls.all.filter(
      ({ invoke }) => invoke.f === 'write' && valueId(invoke.value) === valueId(log[0]),
    );
    if (watch === undefined || writes.length !== 1) return [];
    return [
      withResult(calls, watch, {
        value: [
          ['revision', revision],
          ['log', [log[0] as Value, ...log]],
        ],
      }),
    ];
  },
};

function isWatch({ invoke: { f } }: Call): boolean {
  return f === 'watch' || f === 'final-watch';
}

/** Returns the result of a successful watch, or undefined for any other operation or shape. */
function parseResult(
  call: Call,
): { readonly revision: number; readonly log: readonly Value[] } | undefined {
  if (!isWatch(call) || !isOk(call)) return undefined;
  const revision = fieldOf(call.end?.value, 'revision');
  const log = fieldOf(call.end?.value, 'log');
  return typeof revision === 'number' && Array.isArray(log)
    ? { revision, log: itemsOf(log) }
    : undefined;
}

function fieldOf(map: Value | undefined, name: string): Value | undefined {
  for (const pair of itemsOf(map)) if (itemsOf(pair)[0] === name) return itemsOf(pair)[1];
  return undefined;
}

/** Joins the logs of each process. A crashed client is replaced by a new process, which starts from the beginning. */
function recordWatch(watchers: Map<Id, Watcher>, call: Call): void {
  const result = parseResult(call);
  if (result === undefined) return;
  const watcher = watchers.getOrInsertComputed(clientOf(call.invoke), (): Watcher => ({
    deliveries: [],
    length: 0,
    last: call,
    revision: 0,
  }));
  if (result.log.length > 0) watcher.deliveries.push({ watch: call, log: result.log });
  watcher.length += result.log.length;
  watcher.last = call;
  watcher.revision = result.revision;
}

/** Returns the number of leading values that a watcher has in common with the longest log. */
function commonPrefix({ deliveries }: Watcher, longest: Watcher): number {
  let position = 0;
  let delivery = 0;
  let offset = 0;
  for (let i = 0; i < deliveries.length; i++)
    for (const value of (deliveries[i] as Delivery).log) {
      const other = (longest.deliveries[delivery] as Delivery).log;
      if (!isSameValue(value, other[offset])) return position;
      position++;
      offset = (offset + 1) % other.length;
      if (offset === 0) delivery++;
    }
  return position;
}

/** Returns the value at a position of a watcher's log, and the watch that returned it. */
function valueAt(
  { deliveries }: Watcher,
  position: number,
): { readonly value: Id; readonly watch: Call } | undefined {
  let offset = position;
  for (const { watch, log } of deliveries) {
    if (offset < log.length) return { value: valueId(log[offset]), watch };
    offset -= log.length;
  }
  return undefined;
}

function compareWatchers(watcher: Watcher, longest: Watcher): Anomaly | undefined {
  const { last, revision } = watcher;
  const position = commonPrefix(watcher, longest);
  const own = valueAt(watcher, position);
  const other = valueAt(longest, position);
  if (other === undefined || (own === undefined && revision < longest.revision)) return undefined;
  const place = position === 0 ? 'first' : `after ${valueAt(watcher, position - 1)?.value}`;
  const expected = `${nameOperation(other.watch)} received ${other.value} ${place}`;
  const detail = { rule: 'watchers', position };
  if (own !== undefined) {
    const why = `${expected}, but ${nameOperation(own.watch)}, by another watcher, received ${own.value} ${place}.`;
    return createAnomaly('different-event', why, [other.watch, own.watch], detail);
  }
  const why = `${expected}, and its watcher stopped at revision ${longest.revision}. Another watcher reached revision ${revision} with ${nameOperation(last)} but never received that value.`;
  return createAnomaly('lost-event', why, [other.watch, last], detail);
}

/** Returns whether Jepsen's client aborted the watch because an event had a revision that it had already passed. */
function wentBackwards({ end }: Call): boolean {
  return end?.error?.includes('nonmonotonic-watch') === true;
}

function backwardsAnomaly(call: Call): Anomaly {
  const why = `${nameOperation(call)} received an event at a revision that its watcher had already passed.`;
  return createAnomaly('disordered-event', why, [call], { rule: 'revision' });
}

/** Final watches run until all watchers agree on the revision, so a difference means that some never caught up. */
/** `finals` holds the processes that invoked a final watch. If that watch failed, its process stayed where it was. */
function explainDivergentFinals(
  finals: ReadonlySet<Id>,
  watchers: ReadonlyMap<Id, Watcher>,
): string | undefined {
  const revisions = [
    ...new Set([...finals].map((process) => watchers.get(process)?.revision ?? 0)),
  ];
  return revisions.length > 1
    ? `the final watches stopped at different revisions (${revisions.join(', ')}).`
    : undefined;
}

/** The verifier joins the logs of a process only once, although several anomalies may cite it. */
const logsByProcess = oncePerHistory(() => new Map<Id, Id[]>());

/** Returns all values that the process of a watch received. */
function receivedBy(calls: Calls, { invoke: { process } }: Call): Id[] {
  return logsByProcess(calls).getOrInsertComputed(process, () => {
    const received: Id[] = [];
    forEachCall(calls.all, (call) => {
      if (clientOf(call.invoke) !== process) return;
      for (const value of parseResult(call)?.log ?? []) received.push(valueId(value));
    });
    return received;
  });
}

function verifyDisagreement({ calls, anomaly, first, last }: Evidence): string | undefined {
  const position = anomaly.detail?.['position'] as number;
  const [expected, found] = [first, last].map((watch) => receivedBy(calls, watch)[position]);
  if (expected === undefined || expected === found) return 'the watchers agree';
  const [ahead = 0, behind = -1] = [first, last].map(({ invoke: { process } }) => {
    const final = calls.all.findLast(
      (call) => clientOf(call.invoke) === process && parseResult(call) !== undefined,
    );
    return final && parseResult(final)?.revision;
  });
  return found !== undefined || behind >= ahead
    ? undefined
    : 'one watcher is merely behind the other';
}
