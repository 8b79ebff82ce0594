/**
 * Without the link proxy, `disconnect` makes the kernel abort sockets. Their owners then get ECONNABORTED, whereas a
 * reset by the network gives ECONNRESET, so a server that fails with that error may be correct.
 */
import type { Anomaly } from '../../checkers/verdict.ts';
import { getEffect } from '../../cluster/exits/assess-exit.ts';
import { classifyExit } from '../../cluster/exits/classify-exit.ts';
import { matchDeclared } from '../../cluster/exits/declared-exits.ts';
import type { Doubt } from '../obligations/finding.ts';
import type { RunFacts } from './run-facts.ts';
import type { TimedExit } from './run-record.ts';

/** The error's name, and its messages in glibc and musl. urllib3 wraps every reset in `('Connection aborted.', …)`. */
const ABORT = /ECONNABORTED|software caused connection abort|connection aborted(?!\.')/i;

/** A log cannot prove what has caused a crash, so such a run is unknown, and never passes. */
export function excuseAbortedSocket({ faults, crashes, verdict }: RunFacts): Doubt | undefined {
  const hasDisconnected = faults.some(
    ({ fault, startNs }) => fault.kind === 'disconnect' && startNs !== undefined,
  );
  if (verdict.valid !== false || !hasDisconnected) return undefined;
  const { anomalies } = verdict;
  if (!anomalies.every((anomaly) => reportsAbort(anomaly, crashes))) return undefined;
  return {
    reason: 'aborted-socket',
    why: `A process failed after it had logged ECONNABORTED, which the disconnect fault causes where a network causes ECONNRESET. If that error is the cause, handle it like ECONNRESET, or select other faults with --nemesis. ${anomalies[0]?.why}`,
    detail: { crashes: anomalies.length },
  };
}

function reportsAbort({ type, why, detail }: Anomaly, crashes: readonly TimedExit[]): boolean {
  const isAbort = (line: string): boolean => ABORT.test(line);
  const excerpt = (detail?.['log'] ?? []) as readonly string[];
  if (type === 'panic') return [why, ...excerpt].some(isAbort);
  const exit = crashes.find(({ node }) => type === 'crash' && node === detail?.['node']);
  if (exit === undefined || getEffect('abort', exit) !== 'unknown') return false;
  const output = exit.output ?? exit.log;
  const hasPanic = detail?.['fatalLine'] !== null;
  if (hasPanic) {
    // A panic with another cause is a failure of its own, even if the log has the error elsewhere.
    const causes = output.filter((line) => line.startsWith('Caused by: '));
    return [why, ...excerpt, ...causes].some(isAbort);
  }
  // An uncaught exception may name the error only as one of its causes.
  const report = classifyExit(exit) === 'exception' ? output : [];
  return Boolean(matchDeclared(exit, [ABORT]).declared) || [why, ...report].some(isAbort);
}
