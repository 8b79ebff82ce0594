/**
 * Prints progress without a terminal: a line for each set-up step, then one every few seconds. It all goes to stderr,
 * so that stdout carries only the result.
 */
import { count, duration, formatSeconds, plural } from '../../base/format.ts';
import { printable } from '../../base/printable.ts';
import { formatTimeLeft } from '../../base/time-left.ts';
import { LINEARIZABLE_UPDATES } from '../../checkers/check-names.ts';
import { describeKnownCauses } from '../../report/failure-context.ts';
import { labelled, selectContext } from '../../report/text.ts';
import type { Progress, OnlineViolation } from '../../runner/run/run-record.ts';
import type { FuzzObserver } from '../../runner/fuzz-types.ts';
import { outcomeTexts } from '../../runner/run/load/tally.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { describeUserCluster, headline } from './headline.ts';
import { hasOpsTarget, runLeftMs } from './run-length.ts';

const PROGRESS_INTERVAL_MS = 3000;
const CHANGE_POLL_MS = 100;

/** An observer that displays one run. */
export interface View extends FuzzObserver {
  /** Shows a message inside the view. It is omitted if other output can be printed alongside the view. */
  say?(line: string): void;
  /** Closes the view. It is safe to call this more than once. */
  close(): void;
}

/**
 * Creates a view that prints plain lines. `writeLine` receives each line without a line break. `trackChanges` supplies
 * additional lines as events occur.
 */
export function plainView(
  writeLine: (line: string) => void,
  trackChanges?: (plan: Plan) => (progress: Progress) => readonly string[],
): View {
  const write = (line: string): void => writeLine(printable(line));
  let plan: Plan | undefined;
  const timers: NodeJS.Timeout[] = [];
  let step: { readonly text: string; readonly beganMs: number } | undefined;
  const endStep = (mark = '✔'): void => {
    if (step !== undefined)
      write(`  ${mark} ${step.text.padEnd(48)} ${duration(performance.now() - step.beganMs)}`);
    step = undefined;
  };
  const close = (): void => timers.forEach((timer) => clearInterval(timer));
  return {
    onPlan(runPlan, _directory, warnings) {
      plan = runPlan;
      for (const line of [headline(runPlan), ...describeUserCluster(runPlan)]) write(line);
      for (const { kind, reason } of runPlan.skipped) write(`  skipped ${kind}: ${reason}`);
      for (const warning of warnings) write(warningLine(warning));
    },
    onPhase(text, detail?: string) {
      if (detail !== undefined) return write(`  · ${text}  ${detail}`);
      endStep();
      step = { text, beganMs: performance.now() };
    },
    onUnconfirmed: () => endStep('?'),
    onRunning(getProgress) {
      endStep();
      if (plan === undefined) return;
      const activePlan = plan;
      const pollChanges = trackChanges?.(plan);
      let sinceNs = 0;
      const writeProgress = (): void => {
        const progress = getProgress();
        write(progressLine(activePlan, progress, sinceNs));
        sinceNs = progress.timeNs;
      };
      timers.push(setInterval(writeProgress, PROGRESS_INTERVAL_MS));
      if (pollChanges !== undefined)
        timers.push(setInterval(() => pollChanges(getProgress()).forEach(write), CHANGE_POLL_MS));
    },
    onViolation: (seen) => write(violationText(seen, plan)),
    onAnnouncement: (lines) => lines.forEach((line) => write(`  ${line}`)),
    onChecking: close,
    close,
  };
}

export function warningLine(warning: string): string {
  return `  warning ${warning}`;
}

/**
 * Formats a line such as `6.0 s  1,204 of 2,000  ok 1,086  mismatch 94  fail 9  info 15  partition one`. It names only the latest fault,
 * and only if that began after `sinceNs`, so that long faults do not fill every line of a log.
 */
export function progressLine(plan: Plan, progress: Progress, sinceNs = 0): string {
  const { opening, violation } = progress;
  if (opening !== undefined)
    return `  ${formatSeconds(progress.timeNs, 1)}  ${formatOpening(opening)}`;
  const activity =
    progress.phase === 'working'
      ? (progress.waiting ?? nameLatestFault(progress, sinceNs))
      : PHASES[progress.phase];
  const timeLeft = formatTimeLeft(runLeftMs(plan, progress));
  return [
    `  ${formatSeconds(progress.timeNs, 1)}`,
    `${formatInvoked(plan, progress)}${timeLeft === undefined ? '' : `, ${timeLeft}`}`,
    ...describeOutcomes(plan, progress),
    violation && formatOnlineCheck(progress),
    activity,
  ]
    .filter(Boolean)
    .join('  ');
}

function nameLatestFault({ faults }: Progress, sinceNs: number): string | undefined {
  const begun = faults.filter(({ startNs = -1 }) => startNs >= sinceNs);
  const fault = begun.toSorted((a, b) => Number(a.startNs) - Number(b.startNs)).at(-1)?.fault;
  return fault && `${fault.kind} ${fault.shape}`.trim();
}

/** Only a workload has mismatches, and a suite without commands has no outcomes at all. */
export function describeOutcomes(plan: Plan, progress: Progress): string[] {
  if (hasNoCommands(plan, progress)) return [];
  const hasMismatches = !(plan.workload.isTest ?? plan.suite?.mode === 'commands');
  const texts = outcomeTexts(progress.tally.outcomes);
  return texts.filter((text) => hasMismatches || text !== 'mismatch 0');
}

/** A suite may run its workload in a service, in which case hermes invokes nothing. */
function hasNoCommands({ suite }: Plan, { tally }: Progress): boolean {
  return suite?.mode === 'commands' && tally.invoked === 0;
}

export function formatOpening({
  name,
  done,
  total,
  activity,
}: NonNullable<Progress['opening']>): string {
  if (total === 0) return activity ?? `listing the ${name}`;
  return `${count(done)} of ${count(total)} ${name}${activity === undefined ? '' : `, ${activity}`}`;
}

/** Describes a violation in a running test, whether it is known, and what happens next. */
export function violationText(
  { invoke, key, timeNs, stopped, isAssertion }: OnlineViolation,
  plan?: Plan,
): string {
  const { f, process, node } = invoke;
  const keyText = key === undefined ? '' : ` of key ${key}`;
  const nodeText = node === undefined ? '' : ` on ${node}`;
  const next = stopped
    ? 'No further operations start; the history is now checked.'
    : 'The evidence follows when the run ends. Press Ctrl-C to end it now.';
  const what = isAssertion
    ? `an assertion${keyText.replace(' of', ' on')} is false`
    : `no order explains the ${f}${keyText} by process ${process}${nodeText}`;
  const check =
    plan?.checks?.includes('linearizable') === false ? LINEARIZABLE_UPDATES : 'linearizable';
  const context = plan && !isAssertion ? describeKnownCauses(plan, [{ type: `non${check}` }]) : [];
  return [
    `  ✘ invalid since ${formatSeconds(timeNs, 1)}: ${what}`,
    ...selectContext(context)
      .flatMap(labelled)
      .map((line) => `  ${line}`),
    `    ${next}`,
  ].join('\n');
}

/** Describes the progress of the online check. Pending events depend on operations that are still in flight. */
export function formatOnlineCheck({ followed, violation }: Progress): string | undefined {
  if (violation !== undefined) return `invalid since ${formatSeconds(violation.timeNs, 1)}`;
  if (followed === undefined) return undefined;
  const { checked: checkedEvents, waiting, left } = followed;
  const pendingText = waiting === 0 ? '' : `, ${count(waiting)} pending`;
  return `checked ${count(checkedEvents)} events${pendingText}${left === 0 ? '' : `, ${plural(left, 'key')} deferred`}`;
}

/** The phases of a run after its last operation. */
export const PHASES = {
  working: '',
  healing: 'healing all faults',
  rejoining: 'waiting until the system is ready again',
  reading: 'reading every key on every node',
  ending: 'running the ending of the suite',
  observing: 'observing every key until its state has settled',
  writing: 'waiting until the cluster accepts a write',
  comparing: 'comparing the replicas',
  partitioning: 'reading every key from each majority',
  probing: 'waiting until the actions succeed again',
  done: 'done',
} as const satisfies Record<Progress['phase'], string>;

/** A test file may exceed its planned operations, because its experiments and triggers add calls. */
export function formatInvoked(plan: Plan, progress: Progress): string {
  if (hasNoCommands(plan, progress)) return 'no commands';
  const { invoked } = progress.tally;
  const isCounted = hasOpsTarget(plan) && invoked <= plan.ops;
  return `${count(invoked)} ${isCounted ? `of ${count(plan.ops)}` : 'invoked'}`;
}
