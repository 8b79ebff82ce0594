/** Formats the steps on a key, and the coverage of the schedules. */
import { count, formatSeconds, joinList, plural } from '../../base/format.ts';
import type { Coverage, ScheduleKind, StepText, Trace, TraceLine } from './step-events.ts';

const MAX_STEPS = 18;
/** This many steps on each side of a fault are always shown. */
const CONTEXT_STEPS = 2;
const MAX_REQUEST_LENGTH = 110;
const MAX_REPLY_LENGTH = 50;
const NOUNS: Readonly<Record<ScheduleKind, [string, string]>> = {
  race: ['race', 'races'],
  reset: ['reset', 'resets'],
  kill: ['crash', 'crashes'],
  stall: ['stall', 'stalls'],
};

export function formatTrace({ name, lines }: Trace): string[] {
  const hasCalls = lines.some(({ call }) => call !== undefined);
  return selectLines(lines).map((line) => {
    if (typeof line === 'number') return `       … ${plural(line, 'step')}`;
    const label = hasCalls ? (line.call ?? '·') : formatSeconds(line.timeNs);
    return `${line.type === 'fault' ? '!' : ' '} ${label}  ${describeLine(line, name)}`;
  });
}

/** Returns the lines that matter most, with the number of omitted steps in place of the others. */
export function selectLines(lines: readonly TraceLine[]): (TraceLine | number)[] {
  const fault = lines.find(({ type }) => type === 'fault');
  const steps = lines.filter(({ type }) => type === 'step');
  const own = lines.filter(
    (line) => line === fault || (line.type === 'step' && line.call === fault?.call),
  );
  const startIndex = lines.findIndex(({ call }) => fault !== undefined && call === fault.call);
  const rank = (line: TraceLine): number => {
    const isNear =
      fault &&
      own.includes(line) &&
      Math.abs(own.indexOf(line) - own.indexOf(fault)) <= CONTEXT_STEPS;
    const isRead = line.type === 'step' && !line.step.isWrite;
    if (isNear) return 0;
    if (!isRead && own.includes(line)) return 1;
    const isEarlier = lines.indexOf(line) < startIndex;
    return (isEarlier ? 4 : 2) + Number(isRead);
  };
  // Without a fault, the latest steps are the nearest to the violation.
  const ordered = (fault ? steps : steps.toReversed()).toSorted((a, b) => rank(a) - rank(b));
  const omitted = new Set(ordered.slice(MAX_STEPS));
  const selected: (TraceLine | number)[] = [];
  for (const line of lines)
    if (!omitted.has(line)) selected.push(line);
    else selected.push(typeof selected.at(-1) === 'number' ? (selected.pop() as number) + 1 : 1);
  return selected;
}

/** Replaces the name of the key with `KEY`, and cuts the middle of a text that is still too long. */
export function shorten(text: string, key: string, maxLength = MAX_REQUEST_LENGTH): string {
  const line = text
    .replaceAll(key, (_, at: number) => (/\d/.test(text.charAt(at + key.length)) ? key : 'KEY'))
    .replaceAll(/\s+/g, ' ');
  const tail = Math.floor(maxLength / 3);
  return line.length <= maxLength
    ? line
    : `${line.slice(0, maxLength - tail - 1)}…${line.slice(-tail)}`;
}

function describeLine(line: TraceLine, key: string): string {
  if (line.type === 'call') return `calls ${shorten(line.text, key)} on ${line.service}`;
  if (line.type === 'return') return `is ${shorten(line.text, key)}`;
  if (line.type === 'fault')
    return line.step ? `${line.text}: ${shorten(line.step.text, key)}` : line.text;
  const { to, text, reply } = line.step;
  const result = reply ? `  ⇒ ${shorten(reply, key, MAX_REPLY_LENGTH)}` : '';
  return `  ${line.service} → ${to}  ${shorten(text, key)}${result}`;
}

export function formatReplays({ replays }: Trace): string[] {
  if (replays === undefined) return [];
  const { failures, runs } = replays;
  return ['', `  replayed     ${failures} of ${plural(runs, 'time')} with the same result`];
}

export function formatReplayedTrace(trace: Trace): string[] {
  return [...formatTrace(trace).map((line) => `  ${line}`), ...formatReplays(trace)];
}

/** Returns a trace that may be published, because it has none of the application's data. */
export function withoutParameters(trace: Trace): Trace {
  const strip = ({ reply: _, ...step }: StepText): StepText => ({ ...step, text: step.shape });
  const lines = trace.lines.map((line) =>
    'step' in line && line.step ? { ...line, step: strip(line.step) } : line,
  );
  return { ...trace, lines };
}

/** Returns lines such as `46 of 46 races, 14 of 14 crashes, on db and redis`. */
export function describeCoverage({ schedules, dependencies, gaps }: Coverage): string[] {
  const counts = Object.entries(schedules).map(
    ([kind, { covered, total }]) =>
      `${count(covered)} of ${plural(total, ...NOUNS[kind as ScheduleKind])}`,
  );
  const covered = counts.length === 0 ? [] : [`${counts.join(', ')}, on ${joinList(dependencies)}`];
  return [...covered, ...gaps.map((gap) => `not covered: ${gap}`)];
}
