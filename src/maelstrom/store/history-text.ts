/** Formats a history as Jepsen does: `history.edn` has one map per line, and `history.txt` has tab-separated fields. */
import type { TestEvent } from '../history.ts';
import type { LogStep } from '../checkers/log-steps.ts';
import { edn, fromJson, keyword } from '../../history/formats/write-edn.ts';

export function historyEdn(history: readonly TestEvent[]): string {
  return lines(history, (event) => {
    const { index, time, type, process, f, error, exception, final, seekToBeginning } = event;
    return edn({
      index,
      time,
      type: keyword(type),
      process: process === 'nemesis' ? keyword(process) : process,
      f: keyword(f),
      value: valueToEdn(event),
      error: errorToEdn(error),
      exception,
      'final?': final,
      'seek-to-beginning?': seekToBeginning,
    });
  });
}

export function historyText(history: readonly TestEvent[]): string {
  return lines(history, operationText);
}

/** Formats an event as a line of `history.txt`, such as `0 :invoke :write [0 3]` with tabs. */
export function operationText(event: TestEvent): string {
  const { type, process, f, error, exception } = event;
  const processText = process === 'nemesis' ? ':nemesis' : String(process);
  const reason = error ?? exception?.split('\n')[0];
  const errorFields = reason === undefined ? [] : [edn(errorToEdn(reason))];
  return [processText, `:${type}`, `:${f}`, valueText(event), ...errorFields].join('\t');
}

/** Formats an event's value as EDN. */
export function valueText(event: TestEvent): string {
  return edn(valueToEdn(event));
}

function lines(history: readonly TestEvent[], line: (event: TestEvent) => string): string {
  return history.map((event) => `${line(event)}\n`).join('');
}

function errorToEdn(error: TestEvent['error']): unknown {
  if (typeof error === 'string') return /^[\w-]+$/.test(error) ? keyword(error) : error;
  return error && [keyword(error[0]), error[1]];
}

/** Converts an event's value for EDN. Micro-operation names become keywords, and all other strings stay strings. */
function valueToEdn({ process, f, value }: TestEvent): unknown {
  if (process === 'nemesis') return nemesisValue(value);
  if ((f === 'txn' || f === 'poll' || f === 'send') && Array.isArray(value))
    return (value as readonly LogStep[]).map(([step, ...rest]) => [
      keyword(step),
      ...rest.map(fromJson),
    ]);
  return fromJson(value);
}

function nemesisValue(value: unknown): unknown {
  if (typeof value === 'string') return keyword(value);
  if (Array.isArray(value) || value === null) return value;
  const { isolated } = value as { isolated: Readonly<Record<string, readonly string[]>> };
  const links = Object.entries(isolated).map(([node, from]) => [node, new Set(from)] as const);
  return [keyword('isolated'), new Map(links)];
}
