/** A node may crash because hermes's FUSE mount has rejected a call that a real file system supports. */
import { explainUnsupportedCall } from '../../../cluster/disk/unsupported-calls.ts';
import type { Doubt } from '../../requirements/finding.ts';
import type { RunFacts } from './run-facts.ts';

export function excuseUnsupportedCall({ crashes, verdict }: RunFacts): Doubt | undefined {
  const excused = crashes.filter(({ unsupportedCall }) => unsupportedCall !== undefined);
  const call = excused[0]?.unsupportedCall;
  if (verdict.valid !== false || call === undefined) return undefined;
  const { anomalies } = verdict;
  const isExcused = anomalies.every(
    ({ type, detail }) => type === 'crash' && excused.some(({ node }) => node === detail?.['node']),
  );
  if (!isExcused) return undefined;
  return {
    reason: 'unsupported-call',
    why: `${explainUnsupportedCall(call)} ${anomalies[0]?.why}`,
    detail: { crashes: anomalies.length },
  };
}
