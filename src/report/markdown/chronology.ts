/** Puts the faults and the leaders that preceded an anomaly in the order of time. */
import { plural } from '../../base/format.ts';
import type { Interval } from '../../base/interval-index.ts';
import type { NodeName } from '../../base/operation.ts';
import type { History } from '../../history/event.ts';
import type { FaultInterval } from '../../history/fault-intervals.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { findAnomalySpan } from '../charts/anomaly-span.ts';
import type { Sample } from '../charts/run-series.ts';
import { describeFaults, formatMs, listFaults } from '../fault-lines.ts';
import { affects, listEvidence } from '../faults-near.ts';

interface Run {
  readonly results: Results;
  readonly history: History;
  readonly samples?: readonly Sample[];
}

export interface Chronology {
  /** The period of the leading anomaly's evidence, if it has one. */
  readonly span: Interval | undefined;
  /** The latest faults on the nodes of the anomaly, or else the latest of all. */
  readonly suspects: readonly FaultInterval[];
  /** Says which node led. */
  readonly leader: string | undefined;
  readonly lines: readonly string[];
}

interface Term {
  readonly node: NodeName;
  readonly timeNs: number;
}

const MAX_FAULTS = 20;
const MAX_ON_CULPRIT = 3;
const MAX_LEADERS = 10;

export function buildChronology(run: Run): Chronology {
  const { results, history, samples = [] } = run;
  const span = findAnomalySpan(results.anomalies, history.events, samples);
  const endNs = span?.toNs ?? Infinity;
  const faults = listFaults(history).filter(({ fromNs }) => fromNs <= endNs);
  const nodes = listNodes(run);
  const onNodes = nodes.map((node) => faults.findLast((each) => affects(each, node)));
  const shown = faults.filter(
    (each, i) => i >= faults.length - MAX_FAULTS || onNodes.includes(each),
  );
  const onCulprit = faults
    .filter(
      (each) =>
        affects(each, nodes.at(-1) ?? '') && (each.toNs ?? Infinity) >= (span?.fromNs ?? Infinity),
    )
    .slice(-MAX_ON_CULPRIT);
  const suspects = faults.filter((each) => onNodes.includes(each) || onCulprit.includes(each));
  const terms = listTerms(run).filter(({ timeNs }) => timeNs <= endNs);
  const entries = [
    ...shown.map((fault) => ({ timeNs: fault.fromNs, text: describeFault(fault, run) })),
    ...terms
      .slice(-MAX_LEADERS)
      .map(({ node, timeNs }) => ({ timeNs, text: `${node} is reported as the leader` })),
    ...(span && span.fromNs < endNs ? [{ timeNs: span.fromNs, text: 'the evidence begins' }] : []),
    ...(span ? [{ timeNs: endNs, text: 'the anomaly is observed' }] : []),
  ].toSorted((a, b) => a.timeNs - b.timeNs);
  const omitted = faults.length - shown.length;
  return {
    span,
    suspects: suspects.length > 0 ? suspects : faults.slice(-1),
    leader: span && describeLeader(terms, span, nodes.at(-1)),
    lines: [
      ...(omitted > 0 ? [`${plural(omitted, 'earlier fault')} omitted`] : []),
      ...entries.map(({ timeNs, text }) => formatTimed(timeNs, text)),
    ],
  };
}

/** The times have the unit of the evidence. */
export function formatTimed(timeNs: number, text: string): string {
  return `${formatMs(timeNs).padStart(10)} ms  ${text}`;
}

/** Returns the nodes of the leading anomaly. The last one has crashed, or has given the wrong response. */
function listNodes({ results, history }: Run): NodeName[] {
  const [first] = results.anomalies;
  if (first === undefined) return [];
  const calls = listEvidence(history, first).map(({ invoke }) => invoke);
  const culprit = calls.find(({ index }) => index === first.operations.at(-1));
  const nodes = [...calls.map(({ node }) => node), culprit?.node ?? first.detail?.['node']];
  return nodes.filter((node) => typeof node === 'string');
}

function describeFault(fault: FaultInterval, { history, results }: Run): string {
  const [text = ''] = describeFaults(history, [fault]);
  const hitsLeader = results.faults.some((each) => each.id === fault.value.id && each.hitsLeader);
  return `${text}${hitsLeader ? ', aimed at the leader' : ''}`;
}

/** The built-in store reports its roles in the samples. A deposed leader may repeat its term there. */
function listTerms({ results: { polledLeaders }, samples = [] }: Run): Term[] {
  if (polledLeaders)
    return polledLeaders.map(({ node, sinceMs }) => ({ node, timeNs: sinceMs * 1e6 }));
  const roles = samples.filter(({ type, of }) => type === 'role' && of !== undefined);
  return roles
    .filter(({ of }, i) => roles.findIndex((each) => each['of'] === of) === i)
    .map(({ node, time }) => ({ node: String(node), timeNs: Number(time) }));
}

function describeLeader(
  terms: readonly Term[],
  { fromNs }: Interval,
  culprit: NodeName | undefined,
): string | undefined {
  const last = terms.at(-1);
  if (last === undefined) return undefined;
  const previous = terms.findLast(({ node }) => node !== last.node);
  // A deposed leader that resumes after a pause may still claim its role.
  if (previous !== undefined && last.node === culprit && terms.at(-3)?.node === culprit)
    return `${culprit}, on which it occurred, was reported as the leader again since ${formatMs(last.timeNs)} ms, although ${previous.node} had replaced it by ${formatMs(previous.timeNs)} ms`;
  const isDeposed = previous !== undefined && previous.node === culprit;
  const change =
    previous && (isDeposed || last.timeNs > fromNs) ? `, and had replaced ${previous.node}` : '';
  return `${last.node} was reported as the leader since ${formatMs(last.timeNs)} ms${change}${isDeposed ? ', on which the anomaly occurred' : ''}`;
}
