/** Transactions as text for people. */
import type { Value } from '../../base/operation.ts';
import { FAIL, OK, READ, type Txns, UNKNOWN, listOf } from '../../history/columnar/txns.ts';

/** A transaction of an anomaly, in the terms of the history. */
export interface ShownTxn {
  readonly name: string;
  /** Event numbers; null: it never completed. */
  readonly event: number;
  readonly completed: number | null;
  readonly end: 'ok' | 'fail' | 'info';
  readonly process: number | string;
  readonly text: string;
  readonly micros: readonly string[];
}

/** The transactions of an anomaly, named T1, T2 and so on. */
export function shownTxns(txns: Txns, ts: readonly number[]): ShownTxn[] {
  const { invoked, completed, type, lane, processes } = txns;
  return ts.map((t, i) => {
    const micros = microTexts(txns, t);
    return {
      name: `T${i + 1}`,
      event: invoked[t] as number,
      completed: (completed[t] as number) < 0 ? null : (completed[t] as number),
      end: type[t] === OK ? 'ok' : type[t] === FAIL ? 'fail' : 'info',
      process: processes[lane[t] as number] as number | string,
      text: micros.map((micro) => `[${micro}]`).join(' '),
      micros,
    };
  });
}

function microTexts(txns: Txns, t: number): string[] {
  const parts: string[] = [];
  for (let m = txns.first[t] as number; m < (txns.end[t] as number); m++) {
    const key = txns.keyNames[txns.key[m] as number];
    if (txns.f[m] === READ) parts.push(`r ${key} ${readText(txns, m)}`);
    else parts.push(`${txns.kind === 'list-append' ? 'append' : 'w'} ${key} ${valueText(txns, m)}`);
  }
  return parts;
}

/** What was written, or read from a register, as text. */
export function valueText({ seen, v, nameOf }: Txns, m: number): string {
  return plain(nameOf((seen ?? v)[m] as number));
}

/** A value as text. */
export function plain(value: Value): string {
  return value === null ? 'nil' : typeof value === 'string' ? value : JSON.stringify(value);
}

/** Only this many elements of a long list are shown. */
const SHOWN = 8;

/** What a read saw; of a long list only the end. */
export function readText(txns: Txns, m: number): string {
  if (txns.v[m] === UNKNOWN) return '?';
  if (txns.kind === 'rw-register') return valueText(txns, m);
  return listText(txns, listOf(txns, m));
}

/** A list as text; of a long one only the end. */
export function listText(txns: Txns, list: Int32Array): string {
  const shown = Array.from(list.slice(-SHOWN), (value) => plain(txns.nameOf(value)));
  return `[${list.length > SHOWN ? `…${list.length - SHOWN} more, ` : ''}${shown.join(' ')}]`;
}

/** How messages describe a register that nobody has written yet. */
export function unwritten({ seen }: Txns): string {
  return seen === undefined ? 'as never written' : 'as it was at first';
}
