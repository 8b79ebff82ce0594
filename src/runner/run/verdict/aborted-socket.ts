/**
 * Where `disconnect` cannot reset a socket, it makes the kernel abort it. The owner then gets ECONNABORTED, which no
 * network causes, so a server that fails right afterwards may be correct.
 */
import type { Anomaly } from '../../../checkers/verdict.ts';
import { getEffect } from '../../../cluster/exits/assess-exit.ts';
import type { Doubt } from '../../requirements/finding.ts';
import type { RunFacts } from './run-facts.ts';
import type { TimedExit } from '../run-record.ts';

/** This covers the injection, the shutdown of a process, and the report of its exit. */
const GRACE_NS = 5e9;

/** Nothing can prove what has caused such a failure, so the run is unknown, and never passes. */
export function excuseAbortedSocket({ faults, crashes, verdict }: RunFacts): Doubt | undefined {
  if (verdict.valid !== false) return undefined;
  const abortsNs = faults.flatMap(({ counters, startNs = 0 }) =>
    counters['socketsAborted'] ? startNs : [],
  );
  if (abortsNs.length === 0) return undefined;
  const followsAbort = (exit: TimedExit): boolean =>
    getEffect('abort', exit) === 'unknown' &&
    abortsNs.some((ns) => exit.timeNs >= ns && exit.timeNs < ns + GRACE_NS);
  // A panic that the process has survived has no time, so it must name the error.
  const isExcused = ({ type, detail = {} }: Anomaly): boolean =>
    type === 'panic'
      ? /ECONNABORTED|connection ?abort/i.test(String(detail['log']))
      : type === 'crash' &&
        crashes.some((exit) => exit.node === detail['node'] && followsAbort(exit));
  const { anomalies } = verdict;
  if (!anomalies.every(isExcused)) return undefined;
  return {
    reason: 'aborted-socket',
    why: `A process failed after the disconnect fault had given it ECONNABORTED instead of ECONNRESET. For real resets, install Perl and load the kernel module ipt_REJECT, or else select other faults with --nemesis. ${anomalies[0]?.why}`,
    detail: { crashes: anomalies.length },
  };
}
