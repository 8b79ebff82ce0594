/** The live terminal view of a run: each node's state and rate, the outcomes, the latencies and the faults. */
import { Box, render, Static, Text } from 'ink';
import { useEffect, useState } from 'react';
import { count, duration } from '../../base/format.ts';
import { fold } from '../../base/fold.ts';
import { formatTimeLeft } from '../../base/time-left.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { rewriteCommands } from '../../base/invocation.ts';
import { printable } from '../../base/printable.ts';
import { hasHandovers } from '../../nemesis/fault.ts';
import { formatFaultRecord } from '../../runner/run/faults/fault-record.ts';
import type { Progress } from '../../runner/run/run-record.ts';
import { formatFacts } from '../../kv/protocols/status.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { verdictLine } from '../../report/verdict-text.ts';
import { activeFaults, findNodeFault } from './active-faults.ts';
import { describeUserCluster, headline } from './headline.ts';
import {
  describeOutcomes,
  formatInvoked,
  formatOnlineCheck,
  formatOpening,
  PHASES,
  type View,
  violationText,
  warningLine,
} from './plain-view.ts';
import { Rates } from './rates.ts';
import { measurePercent, runLeftMs } from './run-length.ts';

const REDRAW_MS = 100;

/** Returns the terminal's width, up to 120 columns. */
function columns(): number {
  return Math.min(120, process.stderr.columns || 80);
}

interface ShownStep {
  readonly text: string;
  readonly beganMs: number;
  readonly endedMs: number | undefined;
  readonly isUnconfirmed?: boolean;
}

/** The state that the live view renders. The run's observer callbacks mutate it. */
export interface LiveState {
  plan: Plan | undefined;
  warnings: readonly string[];
  steps: ShownStep[];
  getProgress: (() => Progress) | undefined;
  checking: boolean;
  /** The line of the verdict, which is shown while the cluster is being removed. */
  verdict: string | undefined;
  message: string | undefined;
  announcement?: readonly string[];
  /** The current error of a step that is being retried. */
  wait?: string | undefined;
  readonly rates: Rates;
}

/** Creates the live view. It renders to stderr, so that stdout carries only the result. */
export function liveView(): View {
  const state: LiveState = {
    plan: undefined,
    warnings: [],
    steps: [],
    getProgress: undefined,
    checking: false,
    verdict: undefined,
    message: undefined,
    rates: new Rates(),
  };
  const ink = render(<Live state={state} />, {
    stdout: process.stderr,
    stdin: process.stdin,
    exitOnCtrlC: false,
    patchConsole: false,
  });
  const endStep = (isUnconfirmed = false): void => {
    state.steps = state.steps.map((step) =>
      step.endedMs === undefined ? { ...step, endedMs: performance.now(), isUnconfirmed } : step,
    );
  };
  return {
    onPlan: (plan, _directory, warnings) => void Object.assign(state, { plan, warnings }),
    onPhase(text, detail?: string) {
      state.wait = detail;
      if (detail !== undefined) return;
      endStep();
      state.steps = [...state.steps, { text, beganMs: performance.now(), endedMs: undefined }];
    },
    onUnconfirmed: () => endStep(true),
    onRunning(getProgress) {
      state.wait = undefined;
      endStep();
      state.getProgress = getProgress;
    },
    say: (line) => void (state.message = line),
    onAnnouncement: (lines) => void (state.announcement = lines),
    onChecking: () => void (state.checking = true),
    onVerdict: (verdict) => void (state.verdict = verdictLine(verdict)),
    close() {
      // The summary follows and starts with the verdict, so the last frame omits it.
      ink.rerender(<Live state={{ ...state, checking: false, verdict: undefined }} />);
      ink.unmount();
    },
  };
}

export function Live({ state }: { readonly state: LiveState }) {
  const [, setFrame] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setFrame((frame) => frame + 1), REDRAW_MS);
    return () => clearInterval(timer);
  }, []);
  const { plan, steps, getProgress, checking, verdict, message, rates } = state;
  if (plan === undefined) return null;
  const finishedSteps = steps.filter(({ endedMs }) => endedMs !== undefined);
  const progress = getProgress?.();
  if (progress !== undefined) rates.sample(progress);
  return (
    <Box flexDirection="column">
      <Static items={[...headerLines(plan, state.warnings), ...finishedSteps]}>
        {(item) =>
          typeof item === 'string' ? (
            <Text key={item}>
              {item}
              {'\n'}
            </Text>
          ) : (
            <StepLine key={item.text} step={item} />
          )
        }
      </Static>
      {steps.slice(finishedSteps.length).map((step) => (
        <StepLine key={step.text} step={step} />
      ))}
      {progress?.opening !== undefined && <OpeningProgress {...progress.opening} />}
      {progress !== undefined && progress.opening === undefined && (
        <RunProgress plan={plan} progress={progress} rates={rates} />
      )}
      {progress?.opening !== undefined &&
        state.announcement?.map((line, i) => (
          <Text key={i} color="yellow" wrap="truncate">{`  ${printable(line)}`}</Text>
        ))}
      {state.wait !== undefined && <Text>{wrapText(`    ${printable(state.wait)}`)}</Text>}
      {message !== undefined && <Text>{wrapText(`  ${message}`)}</Text>}
      {checking && verdict === undefined && <Text>{'  checking the history'}</Text>}
      {verdict !== undefined && <Text>{`${wrapText(verdict)}\n  cleaning up`}</Text>}
    </Box>
  );
}

/** Wraps text to the terminal's width, because Ink's own wrapping would drop the indentation and split commands. */
function wrapText(text: string): string {
  return fold(rewriteCommands(printable(text)), columns());
}

function headerLines(plan: Plan, warnings: readonly string[]): string[] {
  return [headline(plan), ...describeUserCluster(plan), ...warnings.map(warningLine)].map(wrapText);
}

function StepLine({ step }: { readonly step: ShownStep }) {
  const { text, beganMs, endedMs, isUnconfirmed } = step;
  const mark = isUnconfirmed ? '?' : '✔';
  const elapsed = endedMs === undefined ? '…' : duration(endedMs - beganMs);
  const name = printable(text).padEnd(Math.min(48, columns() - 14));
  return <Text>{`  ${endedMs === undefined ? '·' : mark} ${name} ${elapsed}`}</Text>;
}

function OpeningProgress(opening: NonNullable<Progress['opening']>) {
  const percent = Math.floor((100 * opening.done) / Math.max(1, opening.total));
  return (
    <Box marginTop={1}>
      <Text>{wrapText(`  ${drawBar(percent)}${formatOpening(opening)}`)}</Text>
    </Box>
  );
}

function drawBar(percent: number): string {
  return columns() < 60 ? '' : `${'█'.repeat(Math.floor(percent / 5)).padEnd(20, '░')}  `;
}

interface RunProgressProps {
  readonly plan: Plan;
  readonly progress: Progress;
  readonly rates: Rates;
}

function RunProgress({ plan, progress, rates }: RunProgressProps) {
  const { tally, phase } = progress;
  const totals = describeOutcomes(plan, progress);
  const healedFaults = progress.faults.filter(({ stopNs }) => stopNs !== undefined).length;
  const percent = measurePercent(plan, progress);
  const activity = phase === 'working' ? progress.waiting : PHASES[phase];
  const bar = drawBar(percent);
  const onlineCheck = formatOnlineCheck(progress);
  const timeLeft = formatTimeLeft(runLeftMs(plan, progress)) ?? '';
  return (
    <Box flexDirection="column" marginTop={1}>
      {plan.nodes.map((node) => (
        <NodeLine key={node} node={node} plan={plan} progress={progress} rates={rates} />
      ))}
      <Text> </Text>
      <Text wrap="truncate">{`  progress    ${bar}${percent} %  ${timeLeft}`}</Text>
      <Text wrap="truncate">
        {`${columns() < 48 ? '' : '  operations'}  ${formatInvoked(plan, progress)}`}
      </Text>
      <Text wrap="truncate">
        {columns() < 60 ? `  ${totals.join('  ')}` : `              ${totals.join('   ')}`}
      </Text>
      {[...tally.byOperation].map(([f, { latency }]) => (
        <Text key={f} wrap="truncate">{`  ${f.padEnd(10)}  ${latencyText(latency)}`}</Text>
      ))}
      <Text wrap="truncate">{`  faults      ${faultsText(plan, progress, healedFaults)}`}</Text>
      {onlineCheck !== undefined && <Text wrap="truncate">{`  online      ${onlineCheck}`}</Text>}
      {progress.violation !== undefined && (
        <Box marginTop={1}>
          <Text color="red">{wrapText(violationText(progress.violation, plan))}</Text>
        </Box>
      )}
      {activity && <Text>{`  ${activity}`}</Text>}
    </Box>
  );
}

function latencyText(latency: { percentile(p: number): number; readonly max: number }): string {
  const at = (ns: number): string => duration(ns / 1e6).padEnd(8);
  return `p50 ${at(latency.percentile(50))} p99 ${at(latency.percentile(99))} max ${duration(latency.max / 1e6)}`;
}

function faultsText(plan: Plan, progress: Progress, healedFaults: number): string {
  // Neither the number of handovers nor their length is known in advance, and the newest faults matter most.
  if (hasHandovers(plan.faults)) {
    const texts = activeFaults(progress).map((record) => formatFaultRecord(record, plan.nodes));
    return [`${healedFaults} done`, ...texts.toReversed()].join(' · ');
  }
  const activeTexts = activeFaults(progress).map((record) => {
    const leftS = Math.max(0, ((record.startNs ?? 0) + record.fault.forNs - progress.timeNs) / 1e9);
    return `${formatFaultRecord(record, plan.nodes)} ${leftS.toFixed(1)} s left`;
  });
  return [
    ...(activeTexts.length === 0 ? ['none'] : activeTexts),
    `${healedFaults} of ${progress.faults.length} done`,
  ].join(' · ');
}

function NodeLine({ node, plan, progress, rates }: RunProgressProps & { readonly node: NodeName }) {
  const status = progress.status.get(node);
  const fault = findNodeFault(node, progress);
  // Third-party systems do not report their state.
  const isExternal = plan.protocol === '';
  const cells = [
    node.padEnd(4),
    (fault ?? (isExternal ? '' : stateText(status))).padEnd(12),
    ...(isExternal ? [] : statusCells(status, hasFacts(progress))),
    `${count(rates.of(node))} op/s`.padStart(11),
    ` ${rates.spark(node)}`,
  ];
  return fault === undefined ? (
    <Text wrap="truncate">{`  ${cells.join(' ')}`}</Text>
  ) : (
    <Text color="yellow" wrap="truncate">{`  ${cells.join(' ')}`}</Text>
  );
}

/** Whether the protocol reports its own status fields. If so, their column stays blank for an unresponsive node. */
function hasFacts({ status }: Progress): boolean {
  return [...status.values()].some((message) => message?.facts !== undefined);
}

/** Returns the protocol's status fields, or else the epoch and lease, as far as they fit. */
function statusCells(status: NodeStatus | undefined, showFacts: boolean): string[] {
  if (columns() < 54) return [];
  const wide = columns() >= 68;
  const width = columns() >= 80 ? 32 : wide ? 24 : 10;
  if (showFacts) return [(status === undefined ? '' : formatFacts(status, width)).padEnd(width)];
  const epoch = `epoch ${status?.epoch ?? '–'}`.padEnd(10);
  return wide ? [epoch, leaseText(status).padEnd(13)] : [epoch];
}

/** Returns the node's state, with the progress of its state transfer while it is joining. */
function stateText(status: NodeStatus | undefined): string {
  const { state = 'silent', transfer } = status ?? {};
  if (state !== 'joining' || transfer === undefined || transfer.of === 0) return state;
  return `${state} ${Math.min(99, Math.floor((100 * transfer.keys) / transfer.of))} %`;
}

function leaseText(status: NodeStatus | undefined): string {
  if (status === undefined || status.leaseLeftUs === null) return '';
  return status.leaseLeftUs <= 0 ? 'lease –' : `lease ${Math.round(status.leaseLeftUs / 1000)} ms`;
}
