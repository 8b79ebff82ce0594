/** Answers and times in the events of a history, for all kinds of reports. */
import type { Value } from '../base/operation.ts';
import type { HistoryEvent } from '../history/event.ts';

/** Operations that ask without a value and answer with what they found; nil is an answer too. */
const ASKING = new Set(['read', 'get', 'dequeue', 'pop', 'txn']);

/** The answer of an ok: the `value` read, or the `result` of a change. Undefined: it happened, no more. */
function answerOf(
  asked: HistoryEvent,
  end: HistoryEvent,
): { readonly value: Value } | { readonly result: Value } | undefined {
  if (end.result !== undefined) return { result: end.result };
  if (ASKING.has(end.f)) return { value: end.value };
  const changed = JSON.stringify(asked.value ?? null) !== JSON.stringify(end.value ?? null);
  return changed ? { value: end.value } : undefined;
}

/** The answer in short: `4`, `ok`, `found 7`, `failed`, `unknown`. `shown`: writes a value. */
export function answerText(
  asked: HistoryEvent,
  end: HistoryEvent,
  shown: (value: Value) => string,
): string {
  if (end.type === 'fail')
    return end.observed === undefined ? 'failed' : `found ${shown(end.observed)}`;
  if (end.type !== 'ok') return 'unknown';
  const answer = answerOf(asked, end);
  if (answer === undefined) return 'ok';
  return 'value' in answer ? shown(answer.value) : `ok ${shown(answer.result)}`;
}

/** Milliseconds since the run began, or the number of the event. */
export function momentOf({ time, index }: HistoryEvent, timed: boolean): string {
  return timed ? (time / 1e6).toFixed(3) : String(index);
}

/** What times are counted in where few are shown: those of a logical clock would look alike in milliseconds. */
export function clockOf(events: readonly HistoryEvent[]): {
  readonly unit: 'ms' | 'ns' | 'event';
  readonly text: (event: HistoryEvent) => string;
} {
  const timed = isTimed(events);
  const times = new Set(events.map(({ time }) => time));
  const alike = new Set(events.map((event) => momentOf(event, timed))).size < times.size;
  if (timed && alike && Math.max(...times) < SHORT)
    return { unit: 'ns', text: ({ time }) => String(time) };
  return { unit: timed ? 'ms' : 'event', text: (event) => momentOf(event, timed) };
}

/** Nanoseconds. */
const SHORT = 1e5;

/** False: the history comes from a tool that records no times, and only the order of events is known. */
function isTimed(events: readonly HistoryEvent[]): boolean {
  return events.some(({ time }) => time > 0);
}

/** False: times are missing or those of a logical clock, and a drawing to scale would show all of them in one place. */
export function isToScale(events: readonly HistoryEvent[]): boolean {
  return events.some(({ time }) => time >= SHORT);
}
