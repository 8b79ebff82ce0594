/**
 * hermes moves a process's clock but not the kernel's, so a timed wait may return at once or much too late. A watchdog
 * that counts such waits may then abort the server, which a real clock error would not cause.
 */
import type { Verdict } from '../../checkers/verdict.ts';
import { distortsWaits } from '../../nemesis/kinds/clock.ts';
import type { Target } from '../../cluster/target.ts';
import type { RunRecord } from './run-record.ts';

/** Turns a run whose only anomalies are the crashes of nodes with a moved clock into `unknown`. */
export function excuseDistortedWaits(
  verdict: Verdict,
  { faults }: Pick<RunRecord, 'faults'>,
  target: Pick<Target, 'faults' | 'monotonicJumps'>,
): Verdict {
  if (verdict.valid !== false || !distortsWaits(target)) return verdict;
  const moved: readonly unknown[] = faults.flatMap(({ fault, nodes, startNs }) =>
    fault.kind === 'clock' && startNs !== undefined ? nodes : [],
  );
  const { anomalies, ...rest } = verdict;
  if (!anomalies.every(({ type, detail }) => type === 'crash' && moved.includes(detail?.['node'])))
    return verdict;
  return {
    ...rest,
    valid: 'unknown',
    reason: 'beyond-promise',
    why: `A process crashed after its clock was moved. That distorts timed waits, which may trigger a watchdog, so check its log before you report a bug. ${anomalies[0]?.why}`,
  };
}
