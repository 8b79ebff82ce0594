/** Formats a verdict as text, without the history, for use in test failure messages. */
import { findTrace } from './steps/step-events.ts';
import { formatTrace } from './steps/trace-text.ts';
import { truncate } from '../base/truncate.ts';
import { findAssertionDetail, formatCall } from './assertions/evidence.ts';
import type { Anomaly, Verdict } from './verdict.ts';
import { explainWeakness } from './weak.ts';
import { formatFindings } from './serial/difference-text.ts';

const MAX_LINE_LENGTH = 600;

/** Explains a verdict in one line, or with one paragraph per anomaly that lists the events involved. */
export function explain(verdict: Verdict): string {
  const { operations, keys, checker } = verdict;
  switch (verdict.valid) {
    case true: {
      const caveat = verdict.weak === true ? ` (weak: ${explainWeakness(verdict)})` : '';
      return `valid: ${operations} operations on ${keys} ${keys === 1 ? 'key' : 'keys'}, ${checker}${caveat}`;
    }
    case 'unknown':
      return [
        `unknown (${verdict.reason}): ${verdict.why}`,
        ...formatFindings(verdict.comparison),
      ].join('\n');
    case false:
      return verdict.anomalies.map(explainAnomaly).join('\n');
  }
}

function explainAnomaly(anomaly: Anomaly): string {
  const { type, key, why } = anomaly;
  const keyText = key === undefined ? '' : ` on key ${key}`;
  const trace = findTrace(anomaly);
  const steps = trace === undefined ? [] : formatTrace(trace);
  return [`invalid: ${type}${keyText}`, why, ...listEvidence(anomaly), ...steps].join('\n  ');
}

/** Returns the evidence that an anomaly carries itself, which for most of them is only the indices of their events. */
function listEvidence(anomaly: Anomaly): string[] {
  const detail = findAssertionDetail(anomaly);
  if (detail === undefined)
    return anomaly.operations.length === 0 ? [] : [`events: ${anomaly.operations.join(', ')}`];
  return [
    ...detail.calls.map((call) => `id ${call.id}, ${formatCall(call).join(': ')}`),
    ...('state' in detail ? [`state of ${detail.name}: ${JSON.stringify(detail.state)}`] : []),
  ].map((line) => truncate(line, MAX_LINE_LENGTH));
}
