/**
 * Progress without a terminal: a line for each step, and one every few seconds while the run goes on. All of it goes to
 * stderr; stdout has only the result.
 */
import { count, duration, plural } from '../../base/figures.ts';
import { leftText, msLeft } from '../../base/time-left.ts';
import { scheduleEndNs } from '../../harness/nemesis/fault-schedule.ts';
import { faultText } from '../../harness/nemesis/fault-text.ts';
import type { Progress, SeenViolation } from '../../harness/runner/driven.ts';
import type { FuzzObserver } from '../../harness/runner/fuzz-run.ts';
import type { FaultRecord } from '../../harness/runner/nemesis-run.ts';
import { outcomeTexts } from '../../harness/runner/tally.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import { headline } from './headline.ts';

const EVERY_MS = 3000;
const NEWS_MS = 100;

/** A view of one run: an observer, and a way to end it. */
export interface View extends FuzzObserver {
  /** Shows a remark within the drawing; absent: other lines do not disturb the view. */
  say?(line: string): void;
  /** Ends the view. May be called again. */
  close(): void;
}

/** A view that prints by `write`, which gets lines without their ends. `newsOf`: further lines, as things happen. */
export function plainView(
  write: (line: string) => void,
  newsOf?: (plan: Plan) => (progress: Progress) => readonly string[],
): View {
  let plan: Plan | undefined;
  const timers: NodeJS.Timeout[] = [];
  let step: { readonly text: string; readonly beganMs: number } | undefined;
  const endStep = (): void => {
    if (step !== undefined)
      write(`  ✔ ${step.text.padEnd(48)} ${duration(performance.now() - step.beganMs)}`);
    step = undefined;
  };
  const close = (): void => timers.forEach((timer) => clearInterval(timer));
  return {
    onPlan(made, _directory, warnings) {
      plan = made;
      write(headline(made));
      for (const { kind, reason } of made.skipped) write(`  skipped ${kind}: ${reason}`);
      for (const warning of warnings) write(warningLine(warning));
    },
    onPhase(text) {
      endStep();
      step = { text, beganMs: performance.now() };
    },
    onRunning(look) {
      endStep();
      if (plan === undefined) return;
      const [running, news] = [plan, newsOf?.(plan)];
      timers.push(setInterval(() => write(progressLine(running, look())), EVERY_MS));
      if (news !== undefined) timers.push(setInterval(() => news(look()).forEach(write), NEWS_MS));
    },
    onViolation: (seen) => write(violationText(seen)),
    onChecking: close,
    close,
  };
}

/** A warning about the plan, below its headline. */
export function warningLine(warning: string): string {
  return `  warning ${warning}`;
}

/** `  6.0 s  1,204 of 2,000  ok 1,086  mismatch 94  fail 9  info 15  partition one {n1 | n2 n3}`. */
export function progressLine(plan: Plan, progress: Progress): string {
  const { tally } = progress;
  const on = activeFaults(progress).map((record) => recordText(record, plan));
  const phase = progress.phase === 'working' ? on : [PHASES[progress.phase]];
  const checked = followedText(progress);
  const left = leftText(runLeftMs(plan, progress));
  return [
    `  ${secondsOf(progress.timeNs)}`,
    `${count(tally.invoked)} of ${count(plan.ops)}${left === undefined ? '' : `, ${left}`}`,
    ...outcomeTexts(tally.outcomes),
    ...(checked === undefined ? [] : [checked]),
    ...phase,
  ].join('  ');
}

/** Time until the last operation and fault are over, ms. Undefined: not known yet, or they are over. */
export function runLeftMs(
  { ops, faults, timeLimitMs }: Plan,
  { phase, timeNs, tally }: Progress,
): number | undefined {
  const nowMs = timeNs / 1e6;
  const workMs = msLeft(tally.invoked, ops, nowMs);
  if (phase !== 'working' || workMs === undefined) return undefined;
  return Math.min(Math.max(workMs, scheduleEndNs(faults) / 1e6 - nowMs), timeLimitMs - nowMs);
}

/** Two lines on a violation in a running test: what is wrong, and what can be done now. */
export function violationText({ invoke, key, timeNs, stopped }: SeenViolation): string {
  const { f, process, node } = invoke;
  const of = key === undefined ? '' : ` of key ${key}`;
  const on = node === undefined ? '' : ` on ${node}`;
  const next = stopped
    ? 'No further operation begins; what was recorded is judged now.'
    : 'The run goes on. Ctrl-C ends it now and shows why.';
  return `  ✘ invalid since ${secondsOf(timeNs)}: no order explains the ${f}${of} by process ${process}${on}\n    ${next}`;
}

function secondsOf(ns: number): string {
  return `${(ns / 1e9).toFixed(1)} s`;
}

/** Progress of the check that runs during the recording. Events that wait depend on operations that are open. */
export function followedText({ followed, violation }: Progress): string | undefined {
  if (violation !== undefined) return `invalid since ${secondsOf(violation.timeNs)}`;
  if (followed === undefined) return undefined;
  const { judged, waiting, left } = followed;
  const behind = waiting === 0 ? '' : `, ${count(waiting)} wait`;
  return `checked ${count(judged)} events${behind}${left === 0 ? '' : `, ${plural(left, 'key')} at the end`}`;
}

/** A fault as it was carried out. */
export function recordText({ fault, nodes, links }: FaultRecord, plan: Plan): string {
  return faultText({ ...fault, nodes, links }, plan.nodes);
}

/** What a run does after its last operation. */
export const PHASES = {
  working: '',
  healing: 'everything is healed',
  rejoining: 'waiting until every node serves',
  reading: 'reading every key on every node',
  writing: 'waiting until the cluster accepts a write',
  comparing: 'comparing what the replicas hold',
  done: 'done',
} as const satisfies Record<Progress['phase'], string>;

/** Faults that are on. A fault that was told to end is not, even if its nodes still recover. */
export function activeFaults({ faults }: Progress): Progress['faults'] {
  return faults.filter(({ startNs, endNs }) => startNs !== undefined && endNs === undefined);
}
