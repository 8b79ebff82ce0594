/** Selects the log lines of one node that show how the faults led to an anomaly. */
import { plural } from '../../base/format.ts';
import type { NodeExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import { formatTimed } from './chronology.ts';

export interface LogPeriod {
  /** The times at which the faults began and ended, and at which the evidence began. */
  readonly momentsNs: readonly number[];
  readonly anomalyNs: number;
  /** After this time, the log may show how hermes stopped the node. */
  readonly endNs: number;
}

const MAX_LINES = 60;
/** The number of lines that show the state before the first moment, and of those that follow a fatal line. */
const CONTEXT_LINES = 8;
const TRACE_LINES = 25;
/** A line may reach the file some time after its event. */
const AFTER_NS = 250e6;

/** If the period has too many lines or characters, it keeps those nearest to each moment, and marks the gaps. */
export function selectLines(
  { lines, fatalLine }: NodeExcerpt,
  { momentsNs, anomalyNs, endNs }: LogPeriod,
  maxLength: number,
): string[] {
  const findLine = (ns: number): number =>
    lines.findLast(({ timeNs }) => timeNs <= ns)?.line ?? lines[0]?.line ?? 0;
  const anchors = [...momentsNs.map(findLine), fatalLine ?? findLine(anomalyNs)];
  const first = momentsNs.length === 0 ? 0 : Math.min(...anchors) - CONTEXT_LINES;
  const last =
    fatalLine === undefined
      ? findLine(Math.max(anomalyNs, Math.min(anomalyNs + AFTER_NS, endNs)))
      : fatalLine + TRACE_LINES;
  const measureDistance = (line: number): number =>
    Math.min(...anchors.map((anchor) => Math.abs(line - anchor)));
  let length = 0;
  return lines
    .filter(({ line }) => first < line && line <= last)
    .map(({ line, timeNs, text }) => ({ line, text: formatTimed(timeNs, text) }))
    .toSorted((a, b) => measureDistance(a.line) - measureDistance(b.line))
    .slice(0, MAX_LINES)
    .filter(({ text }) => (length += text.length) <= maxLength)
    .toSorted((a, b) => a.line - b.line)
    .flatMap(({ line, text }, i, all) => {
      const omitted = line - 1 - (all[i - 1]?.line ?? 0);
      return omitted > 0 ? [`[${plural(omitted, 'line')} omitted]`, text] : text;
    });
}
