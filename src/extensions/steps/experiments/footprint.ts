/** Summarizes the steps of a call as its transactions, and as the tables and keys that it uses. It is pure. */
import { isPlainInsert, listTables } from '../../../checkers/steps/shapes.ts';
import type { Route, Step } from '../relay/link.ts';
import type { AttributedStep } from './call.ts';
import type { Request } from '../wire/decoder.ts';

export interface HoldPoint
  extends Route, Pick<AttributedStep, 'point' | 'commit' | 'isPolled' | 'timeMs'> {
  /** The call has already returned, or the step is that of a worker that has received its job. */
  readonly isLate: boolean;
  /** Whether it only reads, with or without a lock. */
  readonly isRead: boolean;
  /** Whether it gets no reply. */
  readonly isOneWay: boolean;
  /** What its reply consists of. It is undefined if the reply cannot be truncated. */
  readonly reply: 'pipeline' | 'body' | 'data' | 'status' | undefined;
}

/** A write outside a transaction is a transaction of its own. */
export interface Transaction {
  /** Its writes and locking reads, without their parameters. */
  readonly statements: string[];
  readonly start: HoldPoint;
  /** All of its steps from `start` on. */
  readonly steps: HoldPoint[];
  /** It is absent if the transaction made nothing durable. */
  commit?: HoldPoint;
}

export interface Footprint {
  readonly steps: readonly HoldPoint[];
  /** The transactions of the call's own work, and those together with its bookkeeping. */
  readonly transactions: readonly Transaction[];
  readonly all: readonly Transaction[];
  /** The tables and keys, except those to which the call only appends, such as an audit log. */
  readonly used: ReadonlySet<string>;
  /** The tables and keys that the call reads up to its last write. Later reads cannot affect what it writes. */
  readonly read: ReadonlySet<string>;
}

const LOCKING_READ = /\bfor (?:no key )?update\b/i;

export function getFootprint(steps: readonly AttributedStep[]): Footprint {
  const transactions: Transaction[] = [];
  const points: HoldPoint[] = [];
  const open = new Map<unknown, Transaction>();
  const workers = new Set<string>();
  for (const { step, point, commit, isPolled, isLate, timeMs } of steps) {
    const { link, request, requests, isDurable } = step;
    if (isPolled) workers.add(link.route.from);
    const here = {
      ...link.route,
      point,
      commit,
      isPolled,
      timeMs,
      isLate: isLate || workers.has(link.route.from),
      isRead: request.kind === 'read',
      isOneWay: step.replies.length === 0 && !isPolled,
      reply: isPolled ? undefined : classifyReply(step),
    };
    points.push(here);
    const statements = requests.filter(isUpdate).map(({ shape }) => shape);
    if (!open.has(link) && statements.length === 0 && !isDurable) continue;
    const transaction = open.get(link) ?? { statements: [], start: here, steps: [] };
    if (!open.has(link)) transactions.push(transaction);
    transaction.statements.push(...statements);
    transaction.steps.push(here);
    if (isDurable) transaction.commit = here;
    if (isDurable || request.kind === 'commit' || request.kind === 'rollback') open.delete(link);
    else open.set(link, transaction);
  }
  const requests = steps.flatMap(({ step }) => step.requests);
  const shapes = requests.map(({ shape }) => shape);
  const deciding = requests.slice(0, requests.findLastIndex(isUpdate) + 1);
  return {
    steps: points,
    transactions,
    all: transactions,
    used: new Set(shapes.filter((shape) => !isPlainInsert(shape)).flatMap(listTables)),
    read: new Set(deciding.flatMap(listRead)),
  };
}

function classifyReply({ request, replies }: Step): HoldPoint['reply'] {
  const [first] = replies;
  if (first === undefined || replies.some(({ isUndelimited }) => isUndelimited)) return undefined;
  if (replies.length > 1) return 'pipeline';
  if (first.hasBody === true) return 'body';
  return request.kind === 'read' && first.isEmpty !== true ? 'data' : 'status';
}

/** A write names its target first, and then the tables of its subqueries. */
function listRead(request: Request): string[] {
  return listTables(request.shape).slice(isUpdate(request) ? 1 : 0);
}

function isUpdate({ kind, shape }: Request): boolean {
  return kind === 'write' || LOCKING_READ.test(shape);
}

export function listCommits({ transactions }: Footprint): HoldPoint[] {
  return transactions.flatMap(({ commit }) => commit ?? []);
}

export function listWritten(
  { transactions }: Footprint,
  isIncluded: (shape: string) => boolean = () => true,
): string[] {
  return transactions
    .flatMap(({ statements }) => statements.filter(isIncluded))
    .map((shape) => listTables(shape)[0] as string);
}

/** Returns whether one call writes a table that the other uses. */
export function haveConflict(a: Footprint, b: Footprint): boolean {
  return (
    listWritten(a).some((table) => b.used.has(table)) ||
    listWritten(b).some((table) => a.used.has(table))
  );
}

/** Fewer actions than this often share their real work. */
const MIN_ACTIONS = 4;

/** Returns the transactions that every action performs besides its own, such as the renewal of a session. */
export function findBookkeeping(ofActions: readonly Footprint[]): string[] {
  if (ofActions.length < MIN_ACTIONS) return [];
  // The transactions of a shared worker, such as the publisher of an outbox, do the work of each action.
  const names = ofActions.map(({ transactions }) =>
    transactions.filter(({ start }) => !start.isLate).map(nameTransaction),
  );
  const shared = names.reduce((a, b) => a.filter((name) => b.includes(name)));
  const withOwnWork = names.filter((own) => own.some((name) => !shared.includes(name)));
  if (withOwnWork.length <= names.length / 2) return [];
  // A transaction that always follows an action's own work may complete that work, as by enqueuing a job.
  return shared.filter((name) =>
    names.some((own) =>
      own.slice(0, own.indexOf(name)).every((earlier) => shared.includes(earlier)),
    ),
  );
}

export function withoutBookkeeping(footprint: Footprint, names: readonly string[]): Footprint {
  const transactions = footprint.transactions.filter(
    (each) => each.start.isLate || !names.includes(nameTransaction(each)),
  );
  return { ...footprint, transactions };
}

function nameTransaction({ statements }: Transaction): string {
  return statements.join('; ');
}
