/**
 * A log of updates: what stands where, what of it is on disk, and what is carried out. A term is whatever a protocol
 * calls the time of one leader. An entry is the same everywhere if its index and term are.
 */
import type { NodeId } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import { DONE, failure } from '../results.ts';
import type { Told } from '../told.ts';
import { type Serving, answer } from './clients.ts';
import type { Members } from './members.ts';
import { type Store, type Write, apply, isCarriedOut, isSame } from './store.ts';

/** A place in the log. */
export interface Place {
  readonly index: number;
  readonly term: number;
}

/** What stands at a place: an update, or who the members are; with neither it marks the begin of a term. */
export interface LogEntry {
  readonly term: number;
  readonly write?: Write;
  readonly members?: Members;
}

/** An entry on disk, which stands at its index. */
export interface EntryRecord {
  readonly kind: 'entry';
  readonly index: number;
  readonly entry: LogEntry;
}

/** What a node with such a log has. */
export interface Logged extends Serving {
  /** The place before the first entry that is kept. */
  base: Place;
  entries: LogEntry[];
  commit: number;
  /** The state on disk is that after this entry. */
  stored: number;
  /** The own disk has everything up to this position of its log, and up to this entry. */
  durableLsn: number;
  written: number;
  /** Entries on their way to the disk: position in its log, index. Both ascend. */
  writing: (readonly [lsn: number, index: number])[];
}

/** Entries after which the state is written down in their place, if it is no larger than they are. */
export const COMPACT_AFTER = 5_000;
/** Entries that are kept for others, though the state holds them. */
const KEPT = 1_000;

export function lastIndex({ base, entries }: Logged): number {
  return base.index + entries.length;
}

/** Undefined: it is not there, or not any more. */
export function termAt({ base, entries }: Logged, index: number): number | undefined {
  return index === base.index ? base.term : entries[index - base.index - 1]?.term;
}

export function placeAt(s: Logged, index: number): Place {
  return { index, term: termAt(s, index) as number };
}

/** The entries between two of them: behind `after`, up to `last`. */
export function between(s: Logged, after: number, last: number): LogEntry[] {
  return s.entries.slice(after - s.base.index, last - s.base.index);
}

/** Was this node asked for anything that was carried out behind `after`? Then it waits to hear of that. */
export function isAwaited(s: Logged, after: number, id: NodeId): boolean {
  for (let index = after + 1; index <= s.commit; index++)
    if (s.entries[index - s.base.index - 1]?.write?.origin.id === id) return true;
  return false;
}

/** Updates as entries of a term. `open`: some of them may be in there, or carried out, and are left out. */
export function entriesOf(
  { store }: Logged,
  writes: readonly Write[],
  term: number,
  open?: readonly LogEntry[],
): LogEntry[] {
  const isKnown = (write: Write): boolean =>
    isCarriedOut(store, write) || open?.some((entry) => isSame(entry.write, write)) === true;
  const fresh = open === undefined ? writes : writes.filter((write) => !isKnown(write));
  return fresh.map((write) => ({ term, write }));
}

/** An entry at the end of the log, and the position at which the disk has it. */
export function put(s: Logged, entry: LogEntry, lsn: number): void {
  s.entries.push(entry);
  s.writing.push([lsn, lastIndex(s)]);
}

/** What stands at this index and behind it is gone. */
export function cutAt(s: Logged, index: number): void {
  s.entries.length = index - s.base.index - 1;
  s.written = Math.min(s.written, index - 1);
  s.writing = s.writing.map(([lsn, at]) => [lsn, Math.min(at, index - 1)]);
}

/** The disk has everything up to that position. */
export function onDurable(s: Logged, lsn: number): void {
  s.durableLsn = lsn;
  const { writing } = s;
  let done = 0;
  while (done < writing.length && (writing[done] as readonly number[])[0]! <= lsn) done++;
  if (done === 0) return;
  s.written = Math.max(s.written, (writing[done - 1] as readonly number[])[1]!);
  if (done === writing.length) writing.length = 0;
  else writing.splice(0, done);
}

/** The position after which everything up to an entry is on disk; 0: it is. */
export function positionOf({ written, writing }: Logged, index: number): number {
  if (index <= written) return 0;
  let at = writing.length - 1;
  while (at > 0 && (writing[at - 1] as readonly number[])[1]! >= index) at--;
  return writing[at]?.[0] ?? 0;
}

/**
 * Is it time to write the state down? Then the entries that nobody needs any more are those up to the index that is
 * returned.
 */
export function compactTo(s: Logged): number | undefined {
  const since = s.commit - s.stored;
  const after = (s.config.options['compact'] as number | undefined) ?? COMPACT_AFTER;
  if (since < after || since < s.store.values.size) return undefined;
  return Math.max(s.base.index, s.commit - Math.min(KEPT, after));
}

/** Entries up to there are gone. */
export function forgetTo(s: Logged, index: number): void {
  const base = placeAt(s, index);
  s.entries.splice(0, index - s.base.index);
  s.base = base;
}

/** What tells entries of one index apart: their term, or their update where one may stand there in several terms. */
export type NameOf = (entry: LogEntry) => number | string;

export const byTerm: NameOf = ({ term }) => term;

/** Detail of the event `commits`: these entries, by their names, behind `after`. */
export interface Commits {
  readonly after: number;
  readonly names: readonly (number | string)[];
  /** The term of the node. */
  readonly in: number;
}

/** What traces tell of a log, whatever the protocol: how far it is committed. */
export function tellOfLog({ type, detail }: ProtocolEvent): Told | undefined {
  if (type !== 'commits') return undefined;
  const { after, names } = detail as Commits;
  return { type: 'log', text: `committed to ${after + names.length}` };
}

/** Carries out what is committed, in order. Whoever was asked answers once it has the entry itself. */
export function carryOutTo(s: Logged, index: number, term: number, nameOf: NameOf = byTerm): void {
  const after = s.commit;
  const { config, incarnation } = s;
  while (s.commit < index) {
    const write = s.entries[s.commit++ - s.base.index]?.write;
    if (write === undefined) continue;
    const result = apply(s.store, write, config);
    const { origin, id } = write;
    if (result !== undefined && origin.id === config.self && origin.inc === incarnation)
      answer(s, id, result);
  }
  if (s.out.quiet === true) return;
  const names = between(s, after, index).map(nameOf);
  s.out.event({ type: 'commits', detail: { after, names, in: term } satisfies Commits });
}

/** What a snapshot holds: the store, and the fields of the node that say who the members are. */
export interface State {
  readonly store: Store;
  readonly more: object;
}

/**
 * A state that others made takes the place of what was carried out here. Entries behind it stay if they are of the
 * same log, or if others count on them in any case (`kept`). Nothing of that is on disk yet.
 */
export function takeState(s: Logged, place: Place, state: State, kept = false): void {
  const { index } = place;
  const stay = kept || termAt(s, index) === place.term;
  const entries = stay ? s.entries.slice(index - s.base.index) : [];
  Object.assign(s, { base: place, entries, commit: index, writing: [], written: 0, ...state.more });
  takeStore(s, state.store);
  answerWhatIsIn(s);
}

/** At boot: what was written down here. */
export function recallState(s: Logged, place: Place, state: State | undefined): void {
  if (state === undefined) throw new RangeError('the state on disk is none');
  const { index } = place;
  Object.assign(s, { base: place, entries: [], commit: index, stored: index, ...state.more });
  takeStore(s, state.store);
}

function takeStore(s: Serving, store: Store): void {
  const { machine } = s.config;
  if (store.state !== null) machine?.restore(store.state);
  s.store = { ...store, state: null };
}

/** Updates of this node that are in there. What they answered is known where it can only be one thing. */
function answerWhatIsIn(s: Logged): void {
  const origin = { id: s.config.self, inc: s.incarnation };
  for (const [id, { command }] of s.clients.writes)
    if (isCarriedOut(s.store, { origin, id })) answer(s, id, command.f === 'set' ? DONE : UNSEEN);
}

const UNSEEN = failure('UNKNOWN', 'it was carried out, but this node never saw the answer');
