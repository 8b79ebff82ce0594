/**
 * Joins transactions that were recorded one statement at a time, as in a database log, with a row for each read, write
 * and commit.
 */
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { EventType, History, HistoryEvent } from '../event.ts';
import type { TxnStep } from '../formats/row-record.ts';
import { meaningOf } from './known-names.ts';

const MICROS: ReadonlyMap<string, string> = new Map([
  ['read', 'r'],
  ['write', 'w'],
  ['append', 'append'],
]);
const BEGIN = /^(?:begin|start)(?:txn?|transaction)?$/;
const COMMIT = /^commit(?:txn?|transaction)?$/;
const ABORT = /^(?:abort|rollback)(?:txn?|transaction)?$/;

interface Step {
  /** The canonical name of the operation. */
  readonly f: string;
  readonly asked: HistoryEvent;
  /** Absent if the statement never completed. */
  ended?: HistoryEvent;
}

/**
 * Joins the statements of each transaction into one operation. `mayJoin` is false if the user requested a model for
 * individual operations. Returns `undefined` if no transaction has more than one statement.
 */
export function withStepsJoined(
  history: History,
  may: boolean,
): { readonly history: History; readonly note: string } | undefined {
  if (history.events.every((event) => txnOf(event) === undefined)) return undefined;
  const txns = byTransaction(stepsOf(history.events));
  if (txns.every((steps) => steps.length === 1)) return undefined;
  const isKnown = ({ f }: Step): boolean => MICROS.has(f) || BEGIN.test(f) || isLast(f);
  if (!may || !txns.every((steps) => steps.every(isKnown))) return { history, note: APART };
  const hasCommits = txns.some((steps) => steps.some(({ f }) => COMMIT.test(f)));
  const events = txns
    .flatMap((steps) => eventsOf(steps, hasCommits))
    .toSorted((a, b) => a.event.index - b.event.index);
  return { history: { ...history, events: withFreeProcesses(events) }, note: JOINED };
}

const JOINED =
  'rows with the same transaction id are checked as one transaction; use --model register to check each row separately';
const APART =
  'rows have transaction ids, but each row is checked separately: rows are joined only if all of them are reads, writes, appends, begin, commit or abort, and no other model is specified';

/** Events from other tools may have an unrelated `txn` field, which is ignored. */
function txnOf({ txn }: HistoryEvent & { readonly txn?: TxnStep }): TxnStep | undefined {
  return txn?.row === undefined ? undefined : txn;
}

function isLast(f: string): boolean {
  return COMMIT.test(f) || ABORT.test(f);
}

/** Returns the statements in time order. Ties are broken by row order. */
function stepsOf(events: readonly HistoryEvent[]): Step[] {
  const steps: Step[] = [];
  const open = new Map<HistoryEvent['process'], Step>();
  for (const event of events) {
    if (event.type === 'invoke') {
      steps.push({ f: meaningOf(event.f), asked: event });
      open.set(event.process, steps.at(-1) as Step);
    } else (open.get(event.process) as Step).ended = event;
  }
  return steps.toSorted(
    ({ asked: a }, { asked: b }) => a.time - b.time || (txnOf(a)?.row ?? 0) - (txnOf(b)?.row ?? 0),
  );
}

/**
 * Groups the statements by transaction. An id can be reused after a commit or abort, and a statement without an id is a
 * transaction by itself.
 */
function byTransaction(all: readonly Step[]): Step[][] {
  const txns: Step[][] = [];
  const named = new Map<string | undefined, Step[]>();
  for (const step of all) {
    const name = txnOf(step.asked)?.name;
    const steps = named.get(name) ?? [];
    if (steps.push(step) === 1) txns.push(steps);
    if (name === undefined || isLast(step.f)) named.delete(name);
    else named.set(name, steps);
  }
  return txns;
}

function typeOf({ ended }: Step): EventType {
  return ended?.type ?? 'info';
}

/** Returns the outcome of a transaction. If the history records commits, a transaction without one is indeterminate. */
function outcomeOf(steps: readonly Step[], hasCommits: boolean): EventType {
  const last = steps.at(-1) as Step;
  if (isLast(last.f)) return COMMIT.test(last.f) ? typeOf(last) : 'fail';
  if (steps.every((step) => typeOf(step) === 'fail')) return 'fail';
  const isDone = txnOf(last.asked) === undefined || !hasCommits;
  return isDone && steps.every((step) => typeOf(step) === 'ok') ? 'ok' : 'info';
}

interface Joined {
  readonly steps: readonly Step[];
  readonly event: HistoryEvent;
}

function eventsOf(steps: readonly Step[], hasCommits: boolean): Joined[] {
  const type = outcomeOf(steps, hasCommits);
  const all = steps.filter(({ f }) => MICROS.has(f));
  const unsure = all.find((step) => step.f !== 'read' && typeOf(step) === 'info');
  if (type === 'ok' && unsure !== undefined)
    throw new UserError(
      `a transaction committed, but it is unknown whether it includes its ${unsure.f} of ${JSON.stringify(unsure.asked.value)}.`,
      'Record the outcome of that statement in its row, or mark the commit as indeterminate.',
    );
  const done = type === 'ok' ? all.filter((step) => typeOf(step) === 'ok') : all;
  if (done.length === 0) return [];
  const joined = ({ index, time, process }: HistoryEvent, as: EventType): Joined => {
    const value = done.map((step) => microOf(step, as === 'ok'));
    return { steps, event: { index, time, process, type: as, f: 'txn', value } };
  };
  const events = steps
    .flatMap(({ asked, ended }) => (ended === undefined ? [asked] : [asked, ended]))
    .toSorted((a, b) => a.index - b.index);
  const begun = joined(events[0] as HistoryEvent, 'invoke');
  return events.length === 1 ? [begun] : [begun, joined(events.at(-1) as HistoryEvent, type)];
}

function microOf({ f, asked, ended }: Step, isAnswered: boolean): Value {
  const found = isAnswered ? (ended?.value ?? null) : null;
  return [MICROS.get(f) as string, asked.key ?? 0, f === 'read' ? found : asked.value];
}

/**
 * Assigns a new process to a transaction that overlaps another one of the same process, because a process has at most
 * one pending operation.
 */
function withFreeProcesses(events: readonly Joined[]): HistoryEvent[] {
  const whose = new Map<Joined['steps'], HistoryEvent['process']>();
  const busy = new Set<HistoryEvent['process']>();
  return events.map(({ steps, event }) => {
    const own = busy.has(event.process) ? `${event.process}/${event.index}` : event.process;
    const process = whose.get(steps) ?? own;
    whose.set(steps, process);
    if (event.type === 'invoke') busy.add(process);
    else busy.delete(process);
    return { ...event, process };
  });
}
