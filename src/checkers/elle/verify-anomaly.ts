/**
 * Verifies the evidence for an anomaly against the recorded history. This is a small, independent implementation that
 * does not use the graph. Each edge of a cycle is checked against its two transactions, and the edge kinds must match
 * the anomaly's type. `verify-finding.ts` handles anomalies without a cycle.
 */
import type { Value } from '../../base/operation.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import type { Anomaly } from '../verdict.ts';
import {
  Book,
  type Name,
  type Recorded,
  begins,
  elements,
  placeOf,
  reads,
  text,
  wrote,
} from './book.ts';
import { partsOf } from './models.ts';
import type { ShownStep } from './steps.ts';
import { NO_SERIAL_ORDER } from './no-serial-order.ts';
import { assumedBefore, verifyFinding } from './verify-finding.ts';
import { verifyNoSerialOrder } from './verify-no-serial-order.ts';

/** Describes the first anomaly whose evidence fails verification, or returns undefined if all of it holds. */
export function verifyAnomalies(
  txns: Txns,
  anomalies: readonly Anomaly[],
  assumed: readonly string[] = [],
): string | undefined {
  const keys = anomalies.flatMap((anomaly) => [
    ...(anomaly.key === undefined ? [] : [anomaly.key]),
    ...stepsOf(anomaly).flatMap(({ key }) => key ?? []),
  ]);
  const book = new Book(txns, keys);
  for (const anomaly of anomalies) {
    const wrong =
      anomaly.detail?.['cycle'] === undefined
        ? anomaly.type === NO_SERIAL_ORDER
          ? verifyNoSerialOrder(book, anomaly)
          : verifyFinding(book, anomaly, assumed)
        : verifyCycle(book, anomaly, assumed);
    if (wrong !== undefined) return `${anomaly.type}: ${wrong}`;
  }
  return undefined;
}

function stepsOf({ detail }: Anomaly): readonly ShownStep[] {
  return (detail?.['cycle'] ?? []) as readonly ShownStep[];
}

function verifyCycle(book: Book, anomaly: Anomaly, assumed: readonly string[]): string | undefined {
  const steps = stepsOf(anomaly);
  const open = steps.findIndex((step, i) => step.to !== steps[(i + 1) % steps.length]?.from);
  if (steps.length < 2 || open >= 0) return 'the edges do not form a cycle';
  const wrong = misnamed(anomaly.type, steps);
  if (wrong !== undefined) return wrong;
  const broken = steps.find((step) => !holds(book, step, assumed));
  return (
    broken &&
    `the ${broken.kind} edge from event ${broken.from} to ${broken.to} is not in the history`
  );
}

/** Describes any mismatch between the edge kinds and the cycle's type. */
function misnamed(type: string, steps: readonly ShownStep[]): string | undefined {
  const count = (kind: string): number => steps.filter((step) => step.kind === kind).length;
  const [name, extension] = partsOf(type);
  const rw = steps.map(({ kind }) => kind === 'rw');
  const fits: Record<string, boolean> = {
    G0: count('rw') === 0 && count('wr') === 0 && count('ww') > 0,
    G1c: count('rw') === 0 && count('wr') > 0,
    'G-single-item': count('rw') === 1,
    'G-nonadjacent-item': count('rw') > 1 && !rw.some((is, i) => is && rw[(i + 1) % rw.length]),
    'G2-item': count('rw') > 1,
  };
  if (fits[name] !== true) return `its edges do not match ${type}`;
  if (extension === '' && count('process') + count('realtime') > 0)
    return 'it has process or real-time edges that its type does not allow';
  if (extension === '-process' && count('realtime') > 0)
    return 'it has real-time edges that its type does not allow';
  return undefined;
}

function holds(book: Book, step: ShownStep, assumed: readonly string[]): boolean {
  const [a, b] = [book.at(step.from), book.at(step.to)];
  if (a === undefined || b === undefined || a === b) return false;
  if (a.end === 'fail' || b.end === 'fail') return false;
  const { kind, key = '', value, next } = step;
  switch (kind) {
    case 'process':
      return a.end === 'ok' && a.lane === b.lane && a.completed < b.invoked;
    case 'realtime':
      return a.end === 'ok' && a.completed < b.invoked;
    case 'wr':
      return (
        wrote(a, key, value) && reads(b, key).some((read) => showsLast(book, b, read, key, value))
      );
    case 'ww':
      return (
        wrote(a, key, value) &&
        wrote(b, key, next) &&
        (book.kind === 'list-append'
          ? comesAfter(book, key, value, next, b) ||
            (assumed.includes('linearizable-keys') &&
              a.end === 'ok' &&
              a.completed < b.invoked &&
              isLate(book, key, value, a) &&
              isLate(book, key, next, b))
          : assumedBefore(book, assumed, { key, u: value, v: next }))
      );
    case 'rw':
      return (
        wrote(b, key, next) &&
        reads(a, key).some((read) => overwritten(book, read, b, step, assumed))
      );
  }
}

/**
 * Returns whether the read observed `value`. For a list, it must be the last element that the reader did not append
 * itself.
 */
function showsLast(
  { kind }: Book,
  reader: Recorded,
  read: Value,
  key: Name,
  value: Value | undefined,
): boolean {
  if (kind === 'rw-register') return text(read) === text(value);
  const others = elements(read).filter((each) => !wrote(reader, key, each));
  return others.length > 0 && text(others.at(-1)) === text(value);
}

/** Returns whether the write of `b` follows the version that was read. */
function overwritten(
  book: Book,
  read: Value,
  b: Recorded,
  { key = '', value, next }: ShownStep,
  assumed: readonly string[],
): boolean {
  if (book.kind === 'rw-register')
    return (
      text(read) === text(value) &&
      (read === null || assumedBefore(book, assumed, { key, u: value, v: next }))
    );
  const list = elements(read);
  if (text(list.at(-1)) !== text(value) || placeOf(list, next) >= 0) return false;
  return list.length > 0
    ? comesAfter(book, key, value, next, b)
    : book.longest(key).some((longest) => placeOf(longest, next) >= 0) ||
        isLate(book, key, next, b);
}

/** Returns whether `next` follows `value` in the longest read, or committed without being observed. */
function comesAfter(
  book: Book,
  key: Name,
  value: Value | undefined,
  next: Value | undefined,
  writer: Recorded,
): boolean {
  return book.longest(key).some((list) => {
    const [at, after] = [placeOf(list, value), placeOf(list, next)];
    return at >= 0 && (after > at || (after < 0 && isLate(book, key, next, writer)));
  });
}

/**
 * Returns whether the append committed without being observed. This is known only if no two reads contradict each
 * other.
 */
function isLate(book: Book, key: Name, value: Value | undefined, writer: Recorded): boolean {
  const [longest, ...more] = book.longest(key);
  if (longest === undefined || more.length > 0) return false;
  if (book.lists(key).some((list) => placeOf(list, value) >= 0 || !begins(list, longest)))
    return false;
  const isSeen = (by: Name, element: Value): boolean =>
    book.lists(by).some((list) => placeOf(list, element) >= 0);
  return writer.end === 'ok' || writer.micros.some((m) => !m.read && isSeen(m.key, m.value));
}
