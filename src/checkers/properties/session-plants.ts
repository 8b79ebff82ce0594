/**
 * Builds self-check copies of a history in which one read returns nothing although its session must know of a write to
 * the key. Each copy ends at that read, so it is cheap regardless of the history's length.
 */
import { within } from '../../base/within.ts';
import { type Call, type KeyName, asUnknown, isOk } from '../calls.ts';
import { type Calls, answering } from './property.ts';
import { type Look, type Sessions, isLook, isSure, sessionsOf } from './session-history.ts';
import type { Guarantee } from './session-missed.ts';

/**
 * How a session knows of a write to a key: it wrote it (`own`), read it (`seen`), or observed a later write by the
 * session that wrote it (`indirect`).
 */
type Knows = 'own' | 'seen' | 'indirect';

/** The guarantees that depend on each source of knowledge. */
const ASKED: Readonly<Record<Knows, readonly Guarantee[]>> = {
  own: ['read-your-writes', 'pram', 'causal'],
  seen: ['monotonic-reads', 'pram', 'causal'],
  indirect: ['pram', 'causal'],
};

/** Returns one copy for each source of knowledge, mutating the first eligible read. */
export function plantInSessions(calls: Calls, included: readonly Guarantee[]): readonly Calls[] {
  const sessions = sessionsOf(calls);
  if (typeof sessions === 'string') return [];
  const wanted = (['own', 'seen', 'indirect'] as const).filter((how) =>
    ASKED[how].some((guarantee) => included.includes(guarantee)),
  );
  const found = firstLooks(sessions, wanted);
  return [...found.values()].map((look) => {
    const nothing = { value: look.list ? [] : (calls.header.initial ?? null) };
    return upTo(answering(calls, look.call, nothing), look.call);
  });
}

/**
 * Finds, for each source of knowledge, the first non-empty read of a key that its session knows of from that source.
 */
function firstLooks({ moments }: Sessions, wanted: readonly Knows[]): ReadonlyMap<Knows, Look> {
  const found = new Map<Knows, Look>();
  const known: Record<Knows, Known> = { own: new Map(), seen: new Map(), indirect: new Map() };
  for (const moment of moments) {
    if (found.size === wanted.length) break;
    const { session, key, call } = moment;
    if (!isLook(moment)) {
      if (isSure(moment)) know(known.own, session, key, moment.seq);
      continue;
    }
    const last = moment.saw.at(-1);
    if (last === undefined) continue;
    if (call.invoke.f === 'read' && isOk(call))
      for (const how of wanted)
        if (!found.has(how) && known[how].get(session)?.has(key) === true) found.set(how, moment);
    know(known.seen, session, key);
    // The first key that the other session had definitely written earlier is enough.
    const [first] = known.own.get(last.session) ?? [];
    if (first !== undefined && first[1] < last.seq && last.session !== session)
      know(known.indirect, session, first[0]);
  }
  return found;
}

/** For each session, the keys that it knows of, in order, each with the step at which it learned of them. */
type Known = Map<number, Map<KeyName, number>>;

function know(known: Known, session: number, key: KeyName, seq = 0): void {
  within(
    within(known, session, () => new Map<KeyName, number>()),
    key,
    () => seq,
  );
}

/** Truncates the history at the return of a call. Operations that are open at that point become indeterminate. */
function upTo(calls: Calls, last: Call): Calls {
  const all = calls.all.filter(({ call }) => call < last.ret);
  return { ...calls, all: all.map((call) => (call.ret > last.ret ? asUnknown(call) : call)) };
}
