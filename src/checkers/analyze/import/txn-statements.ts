/**
 * Joins transactions that were recorded one statement at a time, as in a database log, with a row for each read, write
 * and commit.
 */
import type { Value } from '../../../base/operation.ts';
import { given } from '../../../base/given.ts';
import { UserError } from '../../../base/user-error.ts';
import {
  clientOf,
  type EventType,
  type History,
  type HistoryEvent,
} from '../../../history/event.ts';
import type { TxnStep } from '../../../history/import/rows/row-record.ts';
import { MICRO_OPERATION_NAMES } from '../../../history/conventions/value-forms.ts';
import { hasUntimedOrder } from '../../../history/conventions/untimed-order.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { type Operation as Statement, type Step, listOperations } from './recorded-operations.ts';

const BEGIN = /^(?:begin|start)(?:txn?|transaction)?$/;
const COMMIT = /^commit(?:txn?|transaction)?$/;
const ABORT = /^(?:abort|rollback)(?:txn?|transaction)?$/;

/**
 * Joins the statements of each transaction into one operation. `mayJoin` is false if the user requested a model for
 * individual operations. Returns `undefined` if no transaction has more than one statement. A history without times is
 * joined even then, because only the transaction checker takes the order of each client's operations into account.
 */
export function withStatementsJoined(history: History, mayJoin: boolean): Step | undefined {
  if (
    !surveyEvents(history.events).hasRareField ||
    history.events.every((event) => txnOf(event) === undefined)
  )
    return undefined;
  const txns = byTransaction(statementsOf(history));
  const isUntimed = hasUntimedOrder(history.events);
  if (txns.every((statements) => statements.length === 1) && !isUntimed) return undefined;
  const isJoinable = ({ f }: Statement): boolean =>
    MICRO_OPERATION_NAMES.has(f) || BEGIN.test(f) || endsTransaction(f);
  if (!mayJoin || !txns.every((statements) => statements.every(isJoinable)))
    return { history, note: NOT_JOINED_NOTE };
  const hasCommits = txns.some((statements) => statements.some(({ f }) => COMMIT.test(f)));
  const interleaved = findInterleavedClients(txns);
  const events = txns
    .flatMap((statements) => eventsOf(statements, hasCommits, interleaved))
    .toSorted((a, b) => a.event.index - b.event.index);
  const [client] = interleaved;
  const note = [
    'rows with the same transaction id are checked as one transaction',
    isUntimed ? [] : 'use --model register to check each row separately',
    client === undefined
      ? []
      : `the transactions of a client whose rows interleave, such as client ${client}, are treated as concurrent`,
  ]
    .flat()
    .join('; ');
  return { history: { ...history, events: withFreeProcesses(events) }, note };
}

/** Returns the clients that begin a transaction before their previous one has ended. */
function findInterleavedClients(
  txns: readonly (readonly Statement[])[],
): ReadonlySet<number | string> {
  const interleaved = new Set<number | string>();
  const lastStatement = new Map<number | string, number>();
  for (const statements of txns) {
    const { invoke } = statements[0] as Statement;
    const client = clientOf(invoke);
    if (invoke.index < (lastStatement.get(client) ?? -1)) interleaved.add(client);
    lastStatement.set(client, (statements.at(-1) as Statement).invoke.index);
  }
  return interleaved;
}

const NOT_JOINED_NOTE =
  'rows have transaction ids, but each row is checked separately: rows are joined only if all of them are reads, writes, appends, begin, commit or abort, and no other model is specified';

/**
 * Returns the transaction that a statement's event belongs to. An unrelated `txn` field from another tool is ignored.
 */
function txnOf({ txn }: HistoryEvent & { readonly txn?: TxnStep }): TxnStep | undefined {
  return txn?.row === undefined ? undefined : txn;
}

function endsTransaction(f: string): boolean {
  return COMMIT.test(f) || ABORT.test(f);
}

/** Returns the statements in time order. Ties are broken by row order. */
function statementsOf(history: History): Statement[] {
  return listOperations(history).toSorted(
    ({ invoke: a }, { invoke: b }) =>
      a.time - b.time || (txnOf(a)?.row ?? 0) - (txnOf(b)?.row ?? 0),
  );
}

/**
 * Groups the statements by transaction. An id can be reused after a commit or abort, and a statement without an id is a
 * transaction by itself.
 */
function byTransaction(all: readonly Statement[]): Statement[][] {
  const txns: Statement[][] = [];
  const openByName = new Map<string | undefined, Statement[]>();
  for (const statement of all) {
    const name = txnOf(statement.invoke)?.name;
    const statements = openByName.get(name) ?? [];
    if (statements.push(statement) === 1) txns.push(statements);
    if (name === undefined || endsTransaction(statement.f)) openByName.delete(name);
    else openByName.set(name, statements);
  }
  return txns;
}

/** Returns the outcome of a transaction. If the history records commits, a transaction without one is indeterminate. */
function outcomeOf(statements: readonly Statement[], hasCommits: boolean): EventType {
  const last = statements.at(-1) as Statement;
  if (endsTransaction(last.f)) return COMMIT.test(last.f) ? last.end.type : 'fail';
  if (statements.every((statement) => statement.end.type === 'fail')) return 'fail';
  const needsNoCommit = txnOf(last.invoke) === undefined || !hasCommits;
  return needsNoCommit && statements.every((statement) => statement.end.type === 'ok')
    ? 'ok'
    : 'info';
}

interface JoinedEvent {
  readonly steps: readonly Statement[];
  readonly event: HistoryEvent;
}

function eventsOf(
  statements: readonly Statement[],
  hasCommits: boolean,
  interleavedClients: ReadonlySet<number | string>,
): JoinedEvent[] {
  const type = outcomeOf(statements, hasCommits);
  const accesses = statements.filter(({ f }) => MICRO_OPERATION_NAMES.has(f));
  const indeterminate = accesses.find(
    (statement) => statement.f !== 'read' && statement.end.type === 'info',
  );
  if (type === 'ok' && indeterminate !== undefined)
    throw new UserError(
      `a transaction committed, but it is unknown whether it includes its ${indeterminate.f} of ${JSON.stringify(indeterminate.invoke.value)}.`,
      'Record the outcome of that statement in its row, or mark the commit as indeterminate.',
    );
  const includedAccesses =
    type === 'ok' ? accesses.filter((statement) => statement.end.type === 'ok') : accesses;
  if (includedAccesses.length === 0) return [];
  const toJoinedEvent = (
    { index, time, process, untimedClient, tiedClient, unknownClient }: HistoryEvent,
    eventType: EventType,
  ): JoinedEvent => {
    const value = includedAccesses.map((statement) => microOf(statement, eventType === 'ok'));
    const event: HistoryEvent = { index, time, process, type: eventType, f: 'txn', value };
    const client =
      untimedClient !== undefined && interleavedClients.has(untimedClient)
        ? ({ untimedClient: process, unknownClient: true } as const)
        : given({ untimedClient, unknownClient });
    const isTied = tiedClient !== undefined && !interleavedClients.has(tiedClient);
    return { steps: statements, event: { ...event, ...client, ...(isTied && { tiedClient }) } };
  };
  const events = statements
    .flatMap(({ invoke, end }) => (end.index === invoke.index ? [invoke] : [invoke, end]))
    .toSorted((a, b) => a.index - b.index);
  const invocationEvent = toJoinedEvent(events[0] as HistoryEvent, 'invoke');
  return events.length === 1
    ? [invocationEvent]
    : [invocationEvent, toJoinedEvent(events.at(-1) as HistoryEvent, type)];
}

function microOf({ f, invoke, end }: Statement, hasResult: boolean): Value {
  const readValue = hasResult ? end.value : null;
  return [
    MICRO_OPERATION_NAMES.get(f) as string,
    invoke.key ?? 0,
    f === 'read' ? readValue : invoke.value,
  ];
}

/**
 * Assigns a new process to a transaction that overlaps another one of the same process, because a process has at most
 * one pending operation.
 */
function withFreeProcesses(events: readonly JoinedEvent[]): HistoryEvent[] {
  const processes = new Map<JoinedEvent['steps'], HistoryEvent['process']>();
  const busyProcesses = new Set<HistoryEvent['process']>();
  return events.map(({ steps: statements, event }) => {
    const processId = busyProcesses.has(event.process)
      ? `${event.process}/${event.index}`
      : event.process;
    const process = processes.get(statements) ?? processId;
    processes.set(statements, process);
    if (event.type === 'invoke') busyProcesses.add(process);
    else busyProcesses.delete(process);
    return { ...event, process };
  });
}
