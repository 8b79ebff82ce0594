/**
 * Reconstructs the reason for an edge from the two transactions that it connects, so that nothing has to be stored for
 * the millions of edges that are never reported.
 */
import type { Value } from '../../base/operation.ts';
import type { CycleEdge } from './cycle-paths.ts';
import { PROCESS, REALTIME, RW, WR, WW } from './edges.ts';
import type { Inference } from './inference.ts';
import {
  FAIL,
  NIL,
  OK,
  READ,
  type Txns,
  WRITE,
  observedList,
} from '../../history/columnar/txns.ts';
import { unwritten } from './txn-text.ts';

export type StepKind = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

/** An edge with its explanation, in terms of the history's keys and values. */
export interface ExplainedEdge {
  /** The event indices of the two invocations. */
  readonly from: number;
  readonly to: number;
  readonly kind: StepKind;
  readonly key?: number | string;
  /** The value that the earlier transaction wrote (ww, wr) or last observed (rw). It is null for an empty key. */
  readonly value?: Value;
  /** For ww and rw edges, the value that the later transaction wrote. */
  readonly next?: Value;
  /** Set if no read observed the later transaction's append, which therefore follows everything that was read. */
  readonly unread?: true;
  /**
   * Set if neither of the two appends was ever read. They are then ordered by real time, under the `linearizable-keys`
   * assumption.
   */
  readonly neither?: true;
  readonly why: string;
}

interface Reason {
  readonly key: number;
  readonly value: number;
  readonly next?: number;
  readonly unread?: true;
  readonly neither?: true;
}

/** Explains a dependency edge. `a` and `b` are the display names of its source and target transactions. */
export function explainStep(
  inference: Inference,
  { from, to, kind }: CycleEdge,
  a: string,
  b: string,
): ExplainedEdge {
  const { txns } = inference;
  const endpoints = { from: txns.invoked[from] as number, to: txns.invoked[to] as number };
  if (kind === PROCESS)
    return { ...endpoints, kind: 'process', why: `${a} preceded ${b} in the same process.` };
  if (kind === REALTIME)
    return {
      ...endpoints,
      kind: 'realtime',
      why: `${a} completed (event ${txns.completed[from]}) before ${b} was invoked (event ${txns.invoked[to]}).`,
    };
  const kindName = kind === WW ? 'ww' : kind === WR ? 'wr' : 'rw';
  const reason = findReason(inference, from, to, kind);
  if (reason === undefined)
    return {
      ...endpoints,
      kind: kindName,
      why: `${a} precedes ${b} (the reason could not be reconstructed).`,
    };
  const { key, value, next, unread, neither } = reason;
  const evidence = {
    key: txns.keyNames[key] as number | string,
    value: value === NIL ? null : txns.nameOf(value),
    ...(next !== undefined && { next: txns.nameOf(next) }),
    ...(unread && { unread }),
    ...(neither && { neither }),
  };
  return {
    ...endpoints,
    kind: kindName,
    ...evidence,
    why: describeEdge(txns, kindName, evidence, a, b),
  };
}

function describeEdge(
  txns: Txns,
  kindName: 'ww' | 'wr' | 'rw',
  { key, value, next, unread, neither }: Omit<ExplainedEdge, 'from' | 'to' | 'kind' | 'why'>,
  a: string,
  b: string,
): string {
  const seen = text(value);
  const nextText = text(next);
  const isList = txns.kind === 'list-append';
  const unobservedClause = `${b} appended ${nextText}, which no read observed, so it follows everything that was read`;
  switch (kindName) {
    case 'wr':
      return isList
        ? `${b} observed ${seen} in key ${key}, which ${a} appended.`
        : `${b} read ${seen} from key ${key}, which ${a} wrote.`;
    case 'ww':
      if (neither)
        return `${a} completed its append of ${seen} to key ${key} before ${b} appended ${nextText}; no read observed either.`;
      if (unread) return `${a} appended ${seen} to key ${key}; ${unobservedClause}.`;
      return isList
        ? `${b} appended ${nextText} to key ${key} after ${a}'s ${seen}.`
        : `${b} wrote ${nextText} to key ${key} after ${a}'s ${seen}.`;
    case 'rw': {
      const saw = value === null ? 'as empty' : `up to ${seen}`;
      if (unread) return `${a} read key ${key} ${saw}; ${unobservedClause}.`;
      return isList
        ? `${a} read key ${key} ${saw}; ${b} appended ${nextText} after that.`
        : `${a} read ${value === null ? `key ${key} ${unwritten(txns)}` : `${seen} from key ${key}`}; ${b} wrote ${nextText} to it afterwards.`;
    }
  }
}

function text(value: Value | undefined): string {
  return typeof value === 'string' ? value : JSON.stringify(value ?? null);
}

function findReason(
  inference: Inference,
  from: number,
  to: number,
  kind: number,
): Reason | undefined {
  if (kind === WR) return readFrom(inference, from, to);
  if (inference.txns.kind === 'rw-register') return registerNext(inference, from, to, kind);
  return kind === WW ? listWrites(inference, from, to) : listOverwritten(inference, from, to);
}

function* micros(txns: Txns, t: number, f: number): Generator<number> {
  for (let m = txns.first[t] as number; m < (txns.end[t] as number); m++)
    if (txns.f[m] === f) yield m;
}

/** Groups a transaction's writes by key, so that comparing two large transactions does not take quadratic time. */
function writesByKey(txns: Txns, t: number): ReadonlyMap<number, readonly number[]> {
  return Map.groupBy(micros(txns, t, WRITE), (m) => txns.key[m] as number);
}

/**
 * Finds a value written by `from` that `to` read. For a list, this is the last element that `to` did not append itself.
 */
function readFrom({ txns, writers }: Inference, from: number, to: number): Reason | undefined {
  for (const m of micros(txns, to, READ)) {
    const key = txns.key[m] as number;
    const saw = txns.v[m] as number;
    const list = txns.kind === 'list-append' ? observedList(txns, m) : saw === NIL ? [] : [saw];
    for (let i = list.length - 1; i >= 0; i--) {
      const value = list[i] as number;
      const w = writers.of(key, value);
      if (w >= 0 && txns.of[w] === to) continue;
      if (w >= 0 && txns.of[w] === from) return { key, value };
      break;
    }
  }
  return undefined;
}

/**
 * Explains a ww edge by finding a key that both transactions appended to. It prefers the pair of elements that are
 * closest in the list, and uses an append that was never read only as a last resort.
 */
function listWrites(inference: Inference, from: number, to: number): Reason | undefined {
  const { txns, position } = inference;
  let best: (Reason & { gap: number }) | undefined;
  const laterWrites = writesByKey(txns, to);
  for (const a of micros(txns, from, WRITE))
    for (const b of laterWrites.get(txns.key[a] as number) ?? []) {
      const key = txns.key[a] as number;
      const p = position[a] as number;
      const q = position[b] as number;
      const value = txns.v[a] as number;
      const next = txns.v[b] as number;
      if (p > 0 && q > p && (best === undefined || q - p < best.gap))
        best = { key, value, next, gap: q - p };
      else if (p > 0 && q === 0 && isUnread(inference, b))
        best ??= { key, value, next, unread: true, gap: Infinity };
      else if (
        p === 0 &&
        q === 0 &&
        isUnread(inference, b) &&
        areRealtimeOrdered(inference, from, to)
      )
        best ??= { key, value, next, unread: true, neither: true, gap: Infinity };
    }
  return best;
}

/**
 * Returns whether `linearizable-keys` is assumed and transaction `from` completed before transaction `to` was invoked.
 */
function areRealtimeOrdered({ txns, versions }: Inference, from: number, to: number): boolean {
  return (
    versions?.assumed.includes('linearizable-keys') === true &&
    txns.type[from] === OK &&
    (txns.completed[from] as number) < (txns.invoked[to] as number)
  );
}

/** Returns whether the append committed but was never observed. */
function isUnread(
  { txns: { of, key }, position, committed, contradicted }: Inference,
  append: number,
): boolean {
  return (
    position[append] === 0 &&
    committed[of[append] as number] === 1 &&
    contradicted[key[append] as number] === 0
  );
}

/** Finds a list that `from` read and that `to` appended to later. */
function listOverwritten(inference: Inference, from: number, to: number): Reason | undefined {
  const { txns, position, writers } = inference;
  let best: (Reason & { gap: number }) | undefined;
  const laterWrites = writesByKey(txns, to);
  for (const m of micros(txns, from, READ)) {
    const key = txns.key[m] as number;
    const list = observedList(txns, m);
    const value = list.length === 0 ? NIL : (list.at(-1) as number);
    const seen = (txns.v[m] as number) >= 0 ? list.length : lastPosition(inference, key, value);
    if (seen < 0) continue;
    for (const b of laterWrites.get(key) ?? []) {
      if (writers.of(key, txns.v[b] as number) !== b) continue;
      const q = position[b] as number;
      const next = txns.v[b] as number;
      if (q > seen && !list.includes(next) && (best === undefined || q - seen < best.gap))
        best = { key, value, next, gap: q - seen };
      else if (isUnread(inference, b) && !list.includes(next))
        best ??= { key, value, next, unread: true, gap: Infinity };
    }
  }
  return best;
}

function lastPosition({ position, writers }: Inference, key: number, value: number): number {
  const w = value === NIL ? -1 : writers.of(key, value);
  return w < 0 || position[w] === 0 ? -1 : (position[w] as number);
}

/** Finds a version that `from` read (rw) or wrote (ww) and that precedes one that `to` wrote. */
function registerNext(
  { txns, versions }: Inference,
  from: number,
  to: number,
  kind: number,
): Reason | undefined {
  const laterWrites = writesByKey(txns, to);
  for (const m of micros(txns, from, kind === RW ? READ : WRITE)) {
    const key = txns.key[m] as number;
    const value = txns.v[m] as number;
    for (const b of laterWrites.get(key) ?? []) {
      if (txns.type[to] === FAIL) continue;
      const next = txns.v[b] as number;
      if (kind === RW && value === NIL) return { key, value, next };
      if (versions?.edges.some((e) => e.key === key && e.from === value && e.to === next))
        return { key, value, next };
    }
  }
  return undefined;
}
