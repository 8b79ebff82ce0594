/**
 * Rules that tell the search at once when a choice cannot succeed. Otherwise it would notice only at the operation that observes
 * the choice, after trying every order of the operations in between.
 */
import type { Value } from '../../../base/operation.ts';
import {
  type Call,
  type Id,
  isDefinite,
  isFailed,
  isIndeterminate,
  isPut,
  isTake,
  valueId,
} from '../../calls.ts';
import type { KeyTask } from '../check-key.ts';
import { ANY_VALUE, requiredValue, writtenValue } from '../weaken.ts';

export interface Pruning {
  /** Returns whether no linearization is left after `row`, which is no longer pending, has changed the state as given. */
  isHopeless(row: number, before: unknown, after: unknown): boolean;
  /** Returns whether no operation could tell that this indeterminate one took effect. */
  isUnobserved?(row: number): boolean;
}

/** Tracks which operations have been linearized, and finds the first one of a list that has not. */
export class Progress {
  readonly #done: Uint8Array;
  /** The lists that hold each operation, and its positions in them. */
  readonly #places: (readonly [RowList, number])[][] = [];

  constructor(size: number) {
    this.#done = new Uint8Array(size);
  }

  /** The row −1 stands for no operation, which nothing has to wait for. */
  isPending(row: number): boolean {
    return this.#done[row] === 0;
  }

  mark(row: number, isDone: boolean): void {
    this.#done[row] = Number(isDone);
    for (const [list, position] of this.#places[row] ?? [])
      list.first = Math.min(list.first, position);
  }

  append(list: RowList, row: number): void {
    (this.#places[row] ??= []).push([list, list.rows.push(row) - 1]);
  }

  findPending(list: RowList | undefined): number {
    if (list === undefined) return -1;
    while (list.first < list.rows.length && !this.isPending(list.rows[list.first] as number))
      list.first++;
    return list.rows[list.first] ?? -1;
  }
}

/** A list of operations, of which at least those before `first` have been linearized. */
interface RowList {
  readonly rows: number[];
  first: number;
}

const createList = (): RowList => ({ rows: [], first: 0 });

export function createPruning(
  { kind, calls, initial }: Pick<KeyTask, 'kind' | 'calls' | 'initial'>,
  progress: Progress,
): Pruning | undefined {
  if (kind === 'queue' && initial === null) return pruneQueue(calls, progress);
  if (kind === 'stack' && initial === null) return pruneStack(calls, progress);
  if (kind !== 'register') return undefined;
  const isCounter = calls.some(({ invoke }) => invoke.f === 'add');
  return isCounter ? pruneCounter(calls, progress) : pruneRegister(calls, progress);
}

/** A counter that only grows must not pass a value that an operation has yet to observe. Decimals have a tolerance. */
function pruneCounter(calls: readonly Call[], progress: Progress): Pruning | undefined {
  const observed = new Map<number, number>();
  for (const [row, call] of calls.entries()) {
    const { invoke, end } = call;
    const amount = invoke.f === 'read' ? 0 : invoke.f === 'add' ? invoke.value : undefined;
    if (!Number.isSafeInteger(amount) || (amount as number) < 0) return undefined;
    const value = invoke.f === 'read' ? end?.value : end?.result;
    if (end?.type === 'ok' && Number.isSafeInteger(value))
      observed.set(row, (value as number) - (amount as number));
  }
  const ascending = createList();
  for (const [row] of [...observed].sort(([, a], [, b]) => a - b)) progress.append(ascending, row);
  return {
    isHopeless: (_row, _before, after) =>
      Number.isSafeInteger(after) &&
      (after as number) > (observed.get(progress.findPending(ascending)) ?? Infinity),
  };
}

/** A value must not be replaced while an operation needs it before any remaining update can restore it. */
function pruneRegister(calls: readonly Call[], progress: Progress): Pruning {
  // Absent and 0 are the same value if the key had an `add` before its history was reduced. Equating them only prunes less.
  const toId = (value: unknown): Id => valueId((value ?? 0) as Value);
  const readers = new Map<Id, RowList>();
  const writers = new Map<Id, RowList>();
  const needed = new Set<Id | typeof ANY_VALUE>();
  for (const [row, call] of calls.entries())
    if (call.invoke.f !== 'read' && call.invoke.f !== 'not' && !isFailed(call))
      progress.append(writers.getOrInsertComputed(toId(writtenValue(call)), createList), row);
  for (const [row, call] of byReturn(calls)) {
    const value = requiredValue(call, 'strong');
    if (value === undefined) continue;
    needed.add(value === ANY_VALUE ? value : toId(value));
    if (value !== ANY_VALUE && isDefinite(call))
      progress.append(readers.getOrInsertComputed(toId(value), createList), row);
  }
  return {
    isUnobserved: (row) =>
      !needed.has(ANY_VALUE) && !needed.has(toId(writtenValue(calls[row] as Call))),
    isHopeless(_, before, after) {
      const id = toId(before);
      const reader = id === toId(after) ? undefined : calls[progress.findPending(readers.get(id))];
      const writer = calls[progress.findPending(writers.get(id))];
      return reader !== undefined && (writer?.call ?? Infinity) > reader.ret;
    },
  };
}

/** An element must not be enqueued before one that was dequeued earlier. This needs unique elements. */
function pruneQueue(calls: readonly Call[], progress: Progress): Pruning | undefined {
  const elements = matchElements(calls);
  if (elements === undefined) return undefined;
  const { pairs, mayLose } = elements;
  /** For the enqueue of each dequeued element, its dequeue, and the enqueue of the element that this client took before. */
  const takes = new Map<number, { readonly take: Call; readonly previous: number }>();
  const lastByClient = new Map<unknown, number>();
  const inOrder = createList();
  for (const [put, row] of pairs) {
    const take = calls[row] as Call;
    const { tiedClient } = take.invoke;
    takes.set(put, { take, previous: lastByClient.get(tiedClient) ?? -1 });
    if (tiedClient !== undefined) lastByClient.set(tiedClient, put);
    progress.append(inOrder, put);
  }
  return {
    isHopeless(row) {
      if (!isPut(calls[row] as Call)) return false;
      const earliest = takes.get(progress.findPending(inOrder))?.take.ret ?? Infinity;
      const own = takes.get(row);
      if (own === undefined) return !mayLose && earliest < Infinity;
      return earliest < own.take.call || progress.isPending(own.previous);
    },
  };
}

/** A push is compared with this many later operations, so that its cost does not grow with the history. */
const STACK_LOOKAHEAD = 500;

/** An element must be popped before those below it, and after those that are pushed while it is on the stack. */
function pruneStack(calls: readonly Call[], progress: Progress): Pruning | undefined {
  const elements = matchElements(calls);
  if (elements === undefined) return undefined;
  const { pairs, mayLose } = elements;
  const pops = new Map(pairs);
  const pushes = new Map(pairs.map(([push, pop]) => [pop, push]));
  const definite = createList();
  for (const [row, call] of calls.entries()) if (isDefinite(call)) progress.append(definite, row);
  /** Compares definite operations. The pop of an element that stays on the stack is undefined, and follows all others. */
  const precedes = (first: number | undefined, second: number | undefined): boolean => {
    const a = calls[first ?? -1];
    const b = calls[second ?? -1];
    if (a === undefined || b === undefined) return a !== undefined && !mayLose;
    const { tiedClient } = a.invoke;
    return (
      a.ret < b.call ||
      (a.call < b.call && tiedClient !== undefined && tiedClient === b.invoke.tiedClient)
    );
  };
  return {
    isHopeless(row) {
      if (!isPut(calls[row] as Call) || progress.findPending(definite) === -1) return false;
      const own = pops.get(row);
      return definite.rows.slice(definite.first, definite.first + STACK_LOOKAHEAD).some((other) => {
        if (!progress.isPending(other) || other === own) return false;
        if (isPut(calls[other] as Call))
          return precedes(other, own) && precedes(own, pops.get(other));
        return (
          pushes.has(other) &&
          !progress.isPending(pushes.get(other) as number) &&
          precedes(other, own)
        );
      });
    },
  };
}

interface Elements {
  /** The operations that inserted and removed each element, in the order in which the latter returned. */
  readonly pairs: readonly (readonly [put: number, take: number])[];
  /** Whether an indeterminate operation may have removed a further element. */
  readonly mayLose: boolean;
}

/** Returns undefined unless the elements are unique. */
function matchElements(calls: readonly Call[]): Elements | undefined {
  const puts = [...calls.entries()].filter(([, call]) => isPut(call) && !isFailed(call));
  const putByElement = new Map(puts.map(([row, { invoke }]) => [valueId(invoke.value), row]));
  if (putByElement.size < puts.length || putByElement.has(valueId(null))) return undefined;
  const pairs = byReturn(calls).flatMap(([row, take]) => {
    const put =
      isTake(take) && isDefinite(take) ? putByElement.get(valueId(take.end?.value)) : undefined;
    return put === undefined ? [] : [[put, row] as const];
  });
  return { pairs, mayLose: calls.some((call) => isTake(call) && isIndeterminate(call)) };
}

function byReturn(calls: readonly Call[]): [row: number, call: Call][] {
  return [...calls.entries()].sort(([, a], [, b]) => a.ret - b.ret);
}
