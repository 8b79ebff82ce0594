/** Formats the steps on a key, and the coverage of the experiments. */
import { count, formatSeconds, joinList, plural } from '../../base/format.ts';
import type {
  ExperimentCoverage,
  ExperimentKind,
  StepText,
  Trace,
  TraceLine,
  Trigger,
} from './step-events.ts';
import { listConflicts, type StepLine } from './conflicts.ts';
import { shorten } from './shorten.ts';

const MAX_STEPS = 18;
/** This many steps on each side of a fault are always shown. */
const CONTEXT_STEPS = 2;
const MAX_REQUEST_LENGTH = 110;
const MAX_REPLY_LENGTH = 50;
const MAX_RETURN_LENGTH = 160;
const MAX_POINT_LENGTH = 80;
const MAX_LISTED_REQUESTS = 3;
/** The gaps that the time limit of any run leaves. */
const OPTIONAL_GAP = /^[\d,]+ (?:optional |more sequence)/;
const NOUNS: Readonly<Record<ExperimentKind, [string, string]>> = {
  race: ['race', 'races'],
  reset: ['reset', 'resets'],
  kill: ['crash', 'crashes'],
  stall: ['stall', 'stalls'],
};

export function formatTrace(trace: Trace): string[] {
  const { lines } = trace;
  const hasCalls = lines.some(({ call }) => call !== undefined);
  return selectLines(lines).map((line) => {
    if (typeof line === 'number') return `       … ${plural(line, 'step')}`;
    const label = hasCalls ? (line.call ?? '·') : formatSeconds(line.timeNs);
    return `${line.type === 'fault' ? '!' : ' '} ${label}  ${describeLine(line, trace)}`;
  });
}

/** Returns the lines that matter most, with the number of omitted steps in place of the others. A conflicting write is always among them. */
export function selectLines(lines: readonly TraceLine[]): (TraceLine | number)[] {
  const fault = lines.find(({ type }) => type === 'fault');
  const steps = lines.filter((line) => line.type === 'step');
  const own = lines.filter(
    (line) => line === fault || (line.type === 'step' && line.call === fault?.call),
  );
  const startIndex = lines.findIndex(({ call }) => fault !== undefined && call === fault.call);
  const conflicts = new Set(
    fault ? listConflicts(steps.filter((line) => lines.indexOf(line) >= startIndex)) : [],
  );
  const repeated = new Set(fault ? listRepetitions(steps) : []);
  const rank = (line: StepLine): number => {
    const isNear =
      fault &&
      own.includes(line) &&
      Math.abs(own.indexOf(line) - own.indexOf(fault)) <= CONTEXT_STEPS;
    const isRead = !line.step.isWrite;
    if (isNear) return 0;
    if (repeated.has(line)) return 7;
    if (conflicts.has(line)) return Number(isRead);
    if (!isRead && own.includes(line)) return 2;
    const isEarlier = lines.indexOf(line) < startIndex;
    return (isEarlier ? 5 : 3) + Number(isRead);
  };
  const ranks = new Map(steps.map((line) => [line, rank(line)]));
  const getRank = (line: StepLine): number => ranks.get(line) as number;
  // Without a fault, the latest steps are the nearest to the violation.
  const ordered = (fault ? steps : steps.toReversed()).toSorted((a, b) => getRank(a) - getRank(b));
  const omitted = new Set<TraceLine>(ordered.slice(MAX_STEPS).filter((line) => getRank(line) > 0));
  const selected: (TraceLine | number)[] = [];
  for (const line of lines)
    if (!omitted.has(line)) selected.push(line);
    else selected.push(typeof selected.at(-1) === 'number' ? (selected.pop() as number) + 1 : 1);
  return selected;
}

/** Returns the steps of each loop, apart from its first and its last. */
function listRepetitions(steps: readonly StepLine[]): StepLine[] {
  const loops = Map.groupBy(steps, ({ call, step }) => `${call} ${step.to} ${step.shape}`);
  return [...loops.values()].flatMap((loop) => loop.slice(1, -1));
}

/** Shortens the request or the reply of a step, and keeps what tells it from the others of its shape. */
export function shortenStep(
  { name, lines, fields }: Trace,
  step: StepText,
  part: 'text' | 'reply',
  maxLength: number,
): string {
  const similar = lines.flatMap((line) =>
    'step' in line && line.step?.shape === step.shape ? (line.step[part] ?? []) : [],
  );
  return shorten(step[part] ?? '', name, maxLength, [...new Set(similar)], fields);
}

function describeLine(line: TraceLine, trace: Trace): string {
  if (line.type === 'call') return `calls ${shorten(line.text, trace.name)} on ${line.service}`;
  if (line.type === 'return') return `is ${shorten(line.text, trace.name, MAX_RETURN_LENGTH)}`;
  const request = line.step && shortenStep(trace, line.step, 'text', MAX_REQUEST_LENGTH);
  if (line.type === 'fault') return request ? `${line.text}: ${request}` : line.text;
  const { to, reply, isPushed } = line.step;
  const result = reply ? `  ⇒ ${shortenStep(trace, line.step, 'reply', MAX_REPLY_LENGTH)}` : '';
  return `  ${line.service} ${isPushed ? '←' : '→'} ${to}  ${request}${result}`;
}

/** Returns a phrase such as `10 resets before "api → db BEGIN"`. */
export function describeTrigger({ kind, side, point }: Trigger, times = 1): string {
  const faults = times === 1 ? `a ${NOUNS[kind][0]}` : plural(times, ...NOUNS[kind]);
  const isReply = side === 'reply' && !point.includes(' ← ');
  return `${faults} before ${isReply ? 'the reply to ' : ''}"${shorten(point, '', MAX_POINT_LENGTH)}"`;
}

export function formatReplays({ replays, traps }: Trace): string[] {
  if (traps !== undefined)
    return ['', ...traps.map((trigger) => `  trigger      ${describeTrigger(trigger)}`)];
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

/**
 * Returns lines such as `46 of 46 races, 14 of 14 crashes, on db and redis`. A run that a failure has ended need not list the
 * requests. The brief form omits them and the optional experiments, which name nothing that the user could change.
 */
export function describeCoverage(
  coverage: ExperimentCoverage,
  listsRequests = true,
  isBrief = false,
): string[] {
  const { schedules, dependencies, gaps } = coverage;
  const counts = Object.entries(schedules).map(
    ([kind, { covered, total }]) =>
      `${count(covered)} of ${plural(total, ...NOUNS[kind as ExperimentKind])}`,
  );
  const covered = counts.length === 0 ? [] : [`${counts.join(', ')}, on ${joinList(dependencies)}`];
  const omissions = [
    ...gaps.filter((gap) => !isBrief || !OPTIONAL_GAP.test(gap)),
    ...(listsRequests && !isBrief ? listUndisturbed(coverage) : []),
  ];
  return [
    ...covered,
    ...describeRequests(coverage, listsRequests || !isBrief),
    ...omissions.map((gap) => `not covered: ${gap}`),
  ];
}

function describeRequests(
  { requests, traps, isReplay }: ExperimentCoverage,
  countsRequests: boolean,
): string[] {
  const { total = 0, undisturbed = [] } = requests ?? {};
  const { resets = 0, kills = 0 } = traps ?? {};
  const faults = [
    resets > 0 && plural(resets, ...NOUNS.reset),
    kills > 0 && plural(kills, ...NOUNS.kill),
  ].filter((each) => each !== false);
  return [
    faults.length > 0 && `${joinList(faults)} by triggers`,
    countsRequests &&
      total > 0 &&
      !isReplay &&
      `${count(total - undisturbed.length)} of ${plural(total, 'recurring request')} disturbed`,
  ].filter((line) => line !== false);
}

function listUndisturbed({ requests, traps, isReplay }: ExperimentCoverage): string[] {
  if (requests === undefined || isReplay) return [];
  const listed = requests.undisturbed.slice(0, MAX_LISTED_REQUESTS);
  const others = requests.undisturbed.length - listed.length;
  const { unrepeated = 0 } = traps ?? {};
  return [
    ...listed.map((point) => shorten(point, '', MAX_POINT_LENGTH)),
    others > 0 && `${plural(others, 'more request')}, which results.json lists`,
    unrepeated > 0 && `enough resets to exhaust a pool, at ${plural(unrepeated, 'request')}`,
  ].filter((line) => line !== false);
}
