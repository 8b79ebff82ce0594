/**
 * Checks the session guarantees (Terry et al., 1994), PRAM and weak causal consistency. Causal consistency is checked
 * with the bad patterns of Bouajjani et al. (2017), which find every violation if values are unique.
 *
 * A read must not miss any write in its past. That past consists of its session's earlier writes (read your writes),
 * the writes that its session observed (monotonic reads), everything that a session wrote before an observed write
 * (PRAM), and transitively what those sessions observed (causal). A register read misses a write if it returns the
 * initial value or a value in that write's past. A list read misses a write if it lacks the element.
 *
 * The order of a list also shows whether a session's writes were applied in order (monotonic writes) and after what
 * that session had read (writes follow reads). A read is counted under the weakest guarantee that it violates.
 *
 * If `linearizable-updates` is checked too, real time and read-modify-writes also tell which of two values is older.
 *
 * Linearizable keys cannot violate any of these guarantees and are skipped (`session-keys.ts`). Other keys take
 * O(n log s) time for n operations and s sessions that have seen mostly the same writes.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, describeInvocation } from '../calls.ts';
import { readablePart } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { Findings } from './findings.ts';
import { CausalChains } from './session-chain.ts';
import {
  type SessionKeys,
  type SessionStep,
  classifyKeys,
  isSessionRead,
  seenBy,
} from './session-history.ts';
import { suspectKeys } from './session-keys.ts';
import { SessionPass, WORK_MAX } from './session-pass.ts';
import { countsOnlyReads, visitSessions } from './session-steps.ts';
import { GUARANTEES, type Guarantee, sessionAnomaly } from './session-violation.ts';
import { selectWrites, verifySession } from './session-verify.ts';
import { mutateSessions } from './session-mutations.ts';
import {
  type Calls,
  type PropertyOutcome,
  type Property,
  notCheckable,
  keyAnomaly,
} from './property.ts';
import { ValueIndex } from '../value-index.ts';

/**
 * The name, description and guarantees of each session checker. Without a list, a checker covers only the guarantee
 * that it is named after.
 */
const NAMES: readonly (readonly [string, string, (readonly Guarantee[])?])[] = [
  ['session-guarantees', 'every session guarantee holds, up to causal consistency', GUARANTEES],
  ['read-your-writes', 'a session observes its own writes'],
  ['monotonic-reads', 'a session never reads an older state than before'],
  ['monotonic-writes', 'the writes of a session are applied in order (checked on lists)'],
  ['writes-follow-reads', 'a write is ordered after what its session had read (checked on lists)'],
  [
    'pram',
    'every session observes the writes of another in order',
    ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'pram'],
  ],
  ['causal', 'no read misses a write in its causal past', GUARANTEES],
];

/** The session checkers: one for each guarantee, and one for all guarantees together. */
export const sessionProperties = NAMES.map(
  ([name, demands, included = [name as Guarantee]]): Property => ({
    name,
    demands,
    requires:
      'It requires sessions that read written values, on registers with unique values or on lists.',
    check: (calls) => checkWithSkippedKeys(calls, included),
    selectRelevant: selectWrites,
    verify: verifySession,
    mutations: (calls) => mutateSessions(calls, included),
  }),
);

/**
 * Checks the session guarantees. A key with unsupported operations or repeated values does not prevent a pass, but the
 * operations before the first such problem are still searched for anomalies.
 */
function checkWithSkippedKeys(calls: Calls, included: readonly Guarantee[]): PropertyOutcome {
  const keys = classifyKeys(calls);
  const { unreadable, objects } = keys;
  const found =
    objects.size === 0
      ? notCheckable(unreadable[0]?.why ?? 'The history contains no operations.')
      : checkSessions(calls, keys, included);
  if (unreadable.length === 0 || found.anomalies.length > 0) return found;
  // A counter may read as 0 before anything is written, which would be an anomaly in a register.
  const counters = new Set(
    unreadable.flatMap(({ call: { invoke } }) => (invoke.f === 'add' ? [invoke.key] : [])),
  );
  const all = readablePart(unreadable)(calls.all.filter(({ invoke }) => !counters.has(invoke.key)));
  const readable = { ...calls, all };
  const inReadable = checkSessions(readable, classifyKeys(readable), included);
  return inReadable.anomalies.length > 0 ? inReadable : found;
}

function checkSessions(
  calls: Calls,
  keys: SessionKeys,
  included: readonly Guarantee[],
): PropertyOutcome {
  const suspects = suspectKeys(keys.objects, calls.header.initial ?? null);
  const counter = new ReadCounter();
  const unexpected = new Findings(calls);
  const steps: SessionStep[] = [];
  const totals = visitSessions(calls, keys, {
    onlyReads: countsOnlyReads(calls, included),
    step(step) {
      counter.add(step);
      if (suspects.size > 0) steps.push(step);
    },
    unexpectedRead: (call, value) =>
      unexpected.add('unexpected', call, () => unexpectedAnomaly(call, value)),
  });
  const pass = new SessionPass(
    { ...totals, steps },
    keys.objects,
    included,
    suspects,
    calls.header['linearizableUpdates'] === true,
  );
  pass.run();
  const metrics: Record<string, number> = {
    sessions: totals.count,
    reads: counter.reads,
    keysLeftOut: keys.skipped,
  };
  for (const name of included) metrics[name] = pass.counts.get(name) ?? 0;
  const chains = new CausalChains(steps);
  return {
    observed: counter.constrained,
    keys: keys.objects.size,
    anomalies: [
      ...pass.found.map(({ read, missed }) => sessionAnomaly(read, missed, chains)),
      ...unexpected.anomalies,
    ],
    figures: metrics,
    ...(pass.gaveUp && {
      inapplicable: `the causal dependencies between sessions would take more than ${WORK_MAX} iterations to check.`,
    }),
  };
}

function unexpectedAnomaly(call: Call, value: Value): Anomaly {
  const why = `${describeInvocation(call)} returned ${JSON.stringify(value)}, but no write of that value had begun, apart from any that failed.`;
  return keyAnomaly('unexpected', why, [call], { rule: 'stranger', element: value });
}

/** Counts all reads, and the constrained reads, which are those that could have missed a write. */
class ReadCounter {
  reads = 0;
  constrained = 0;
  /** The keys that each session has read or written, in the scope of that session. */
  readonly #known = new ValueIndex();

  add(step: SessionStep): void {
    const isRead = isSessionRead(step);
    if (!isRead && (!step.isAcknowledged || seenBy(step.call) !== undefined)) return;
    const size = this.#known.size;
    const wasKnown = this.#known.add(step.key, step.session) < size;
    if (isRead) this.reads++;
    if (isRead && (wasKnown || step.saw.length > 0)) this.constrained++;
  }
}
