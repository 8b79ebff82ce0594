/** Formats the steps that led to an anomaly. */
import { findTrace } from '../checkers/steps/step-events.ts';
import { formatReplays, formatTrace } from '../checkers/steps/trace-text.ts';
import type { Anomaly } from '../checkers/verdict.ts';

/** Returns no lines if no step was recorded. */
export function traceLines(anomaly: Anomaly): string[] {
  const trace = findTrace(anomaly);
  if (trace === undefined) return [];
  return formatTrace(trace).map((line) => `  ${line}`);
}

export function replayLines(anomaly: Anomaly): string[] {
  const trace = findTrace(anomaly);
  return trace === undefined ? [] : formatReplays(trace);
}

/** Returns whether the trace has the calls too, which makes a table of them redundant. */
export function tracesCalls(anomaly: Anomaly): boolean {
  return findTrace(anomaly)?.lines.some(({ type }) => type === 'call') === true;
}

/** Returns the section that follows any other evidence. */
export function stepsSection(anomaly: Anomaly): string[] {
  const lines = traceLines(anomaly);
  if (lines.length === 0) return [];
  const last = findTrace(anomaly)?.traps === undefined ? 'experiment' : 'triggered fault';
  const heading =
    anomaly.key === undefined ? `This was the last ${last}:` : 'These steps concerned the key:';
  return ['', `  ${heading}`, ...lines, ...replayLines(anomaly)];
}
