/**
 * Builds self-check copies of a history in which one read returns nothing although its session must know of a write to
 * the key. Each copy ends at that read, so checking it is cheap regardless of the history's length.
 */
import { type KeyName, isOk } from '../calls.ts';
import { type Calls, withResult } from './property.ts';
import { truncateAt } from './self-check.ts';
import {
  type SessionRead,
  type SessionStep,
  isSessionRead,
  classifyKeys,
} from './session-history.ts';
import { countsOnlyReads, visitSessions } from './session-steps.ts';
import type { Guarantee } from './session-violation.ts';

/**
 * How a session knows of a write to a key: it wrote it (`own`), read it (`seen`), or observed a later write by the
 * session that wrote it (`indirect`).
 */
type KnowledgeSource = 'own' | 'seen' | 'indirect';

/** The guarantees that require a session to observe a write, for each way in which it can learn of that write. */
const GUARANTEES_BY_SOURCE: Readonly<Record<KnowledgeSource, readonly Guarantee[]>> = {
  own: ['read-your-writes', 'pram', 'causal'],
  seen: ['monotonic-reads', 'pram', 'causal'],
  indirect: ['pram', 'causal'],
};

/** Returns one mutated history for each way in which a session can know of a write that it must then observe. */
export function mutateSessions(calls: Calls, included: readonly Guarantee[]): readonly Calls[] {
  const steps: SessionStep[] = [];
  visitSessions(calls, classifyKeys(calls), {
    onlyReads: countsOnlyReads(calls, included),
    step: (step) => steps.push(step),
  });
  const sources = (['own', 'seen', 'indirect'] as const).filter((source) =>
    GUARANTEES_BY_SOURCE[source].some((guarantee) => included.includes(guarantee)),
  );
  const found = firstEligibleReads(steps, sources);
  return [...found.values()].map((read) => {
    const nothing = { value: read.list ? [] : (calls.header.initial ?? null) };
    return truncateAt(withResult(calls, read.call, nothing), read.call.ret);
  });
}

/**
 * Finds, for each `KnowledgeSource`, the first non-empty read whose session already knew of a write to the key in that
 * way.
 */
function firstEligibleReads(
  steps: readonly SessionStep[],
  sources: readonly KnowledgeSource[],
): ReadonlyMap<KnowledgeSource, SessionRead> {
  const found = new Map<KnowledgeSource, SessionRead>();
  const known: Record<KnowledgeSource, Known> = {
    own: new Map(),
    seen: new Map(),
    indirect: new Map(),
  };
  for (const step of steps) {
    if (found.size === sources.length) break;
    const { session, key, call } = step;
    if (!isSessionRead(step)) {
      if (step.isAcknowledged) addKnown(known.own, session, key, step.seq);
      continue;
    }
    const last = step.saw.at(-1);
    if (last === undefined) continue;
    if (call.invoke.f === 'read' && isOk(call))
      for (const source of sources)
        if (!found.has(source) && known[source].get(session)?.has(key) === true)
          found.set(source, step);
    addKnown(known.seen, session, key);
    // The reader now also knows the writer's earlier acknowledged writes. One mutation needs only the first of their
    // keys.
    const [first] = known.own.get(last.session) ?? [];
    if (first !== undefined && first[1] < last.seq && last.session !== session)
      addKnown(known.indirect, session, first[0]);
  }
  return found;
}

/**
 * For each session, the keys that it knows to have been written, each with the position in the session at which it
 * learned that.
 */
type Known = Map<number, Map<KeyName, number>>;

function addKnown(known: Known, session: number, key: KeyName, seq = 0): void {
  known.getOrInsertComputed(session, () => new Map<KeyName, number>()).getOrInsert(key, seq);
}
