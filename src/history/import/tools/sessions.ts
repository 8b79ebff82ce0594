/** Converts sessions of read and write transactions, the input of isolation checkers such as dbcop, to events. */
import type { SourceLocation } from '../rows/order-by-time.ts';
import type { RecordSink } from '../../formats/record-sink.ts';
import { asConcurrentEvents } from '../rows/untimed.ts';

/** A read or write of a register. A read of null observed the initial state. */
export type Access = readonly [f: 'r' | 'w', key: number | string, value: number | string | null];

export interface SessionTxn extends SourceLocation {
  readonly session: number | string;
  readonly committed: boolean;
  readonly accesses: readonly Access[];
}

/**
 * Records transactions that are listed in the order of their sessions. A read of 0 observes the initial state, unless
 * some transaction writes 0 to that key. `format` names the input format in the note.
 */
export function recordSessions(
  txns: readonly SessionTxn[],
  format: string,
  sink: RecordSink,
): void {
  const keysWithZero = new Set<number | string>();
  for (const { accesses } of txns)
    for (const [f, key, value] of accesses) if (f === 'w' && value === 0) keysWithZero.add(key);
  const withInitialAsNil = ([f, key, value]: Access): Access => [
    f,
    key,
    value === 0 && !keysWithZero.has(key) ? null : value,
  ];
  const completions = txns
    .filter(({ accesses }) => accesses.length > 0)
    .map(({ session, committed, accesses, text, line }) => {
      const value = accesses.map(withInitialAsNil);
      const record = { process: session, type: committed ? 'ok' : 'fail', f: 'txn', value };
      return { record, text, line };
    });
  sink.record({ hermes: 1, model: 'rw-register' }, '', 1);
  const withoutResults = ({ value }: Record<string, unknown>): Access[] =>
    (value as Access[]).map(([f, key, written]) => [f, key, f === 'w' ? written : null]);
  for (const { record, text, line } of asConcurrentEvents(completions, withoutResults))
    sink.record(record, text, line);
  sink.note(
    `${format} format: the initial value 0 is shown as nil; there are no times, and only the strong-session, strong and -biswas models enforce the order of each session`,
  );
}
