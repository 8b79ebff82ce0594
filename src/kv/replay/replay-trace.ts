/**
 * Implements `hermes replay --verify-trace`, which feeds the recorded inputs of real replicas to fresh state machines and
 * compares their effects.
 */
import { count, plural } from '../../base/format.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { type ReplaySummary, TraceReplayer } from '../trace/trace-replayer.ts';
import { readRun } from '../../runner/run/results/read-run.ts';
import { openRunTrace } from './read-trace.ts';

export interface TraceReplay extends ReplaySummary {
  /**
   * Whether fresh state machines reproduced the recorded effects. It is `unknown` if they deviate only from traces of
   * another protocol revision.
   */
  readonly valid: boolean | 'unknown';
  readonly trace: string;
}

/**
 * Replays the recorded inputs of a run's replicas and compares their effects. Throws a `UserError` if the run has no
 * trace.
 */
export async function replayTrace(run: string | undefined, store: string): Promise<TraceReplay> {
  const { directory } = await readRun(run, store);
  const replayer = new TraceReplayer(loadProtocol);
  for await (const event of await openRunTrace(directory)) replayer.take(event);
  const { summary } = replayer;
  return { valid: decideVerdict(summary), trace: directory.trace, ...summary };
}

function decideVerdict({ steps, deviations }: ReplaySummary): TraceReplay['valid'] {
  if (deviations.length === 0) return steps > 0;
  return deviations.every(({ revision }) => revision !== undefined) ? 'unknown' : false;
}

/** Formats the result for the terminal. */
export function formatTraceReplay({ valid, lives, steps, bytes, deviations }: TraceReplay): string {
  if (steps === 0 && deviations.length === 0)
    return '? the trace contains no transitions of replicas';
  const totals = `${plural(lives, 'replica incarnation')}, ${plural(steps, 'transition')}`;
  if (deviations.length === 0)
    return `✔ ${totals}: replaying the recorded inputs reproduced the recorded effects exactly (${count(bytes)} bytes)`;
  const revision = valid === 'unknown' ? deviations[0]?.revision : undefined;
  return [
    revision === undefined
      ? `✘ ${totals}: the replay deviated in ${plural(deviations.length, 'incarnation')}`
      : `? the trace was recorded under ${revision.recorded < revision.current ? 'older' : 'newer'} rules (protocol revision ${revision.recorded}; this version has ${revision.current}), so its deviations do not indicate a bug. Replay it with the commit named in its plan.json.`,
    ...deviations.map(
      ({ node, incarnation, step, at, what: difference }) =>
        `  ${node}, incarnation ${incarnation}, transition ${count(step)}, ${(at / 1000).toFixed(3)} ms: ${difference}`,
    ),
  ].join('\n');
}
