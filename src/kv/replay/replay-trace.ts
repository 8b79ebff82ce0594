/** `hermes replay --trace`: repeats the recorded steps of real replicas with fresh machines, and compares. */
import { count, plural } from '../../base/figures.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { type Taken, TakeAgain } from '../trace/take-again.ts';
import { readRun } from '../../harness/runner/read-run.ts';
import { runTrace } from './read-trace.ts';

export interface TraceReplay extends Taken {
  /** False if a fresh machine deviates; unknown if it deviates only from traces of another protocol revision. */
  readonly valid: boolean | 'unknown';
  readonly trace: string;
}

/** Throws a `UserError` where there is no trace, or nothing in it that can be taken again. */
export async function replayTrace(run: string | undefined, store: string): Promise<TraceReplay> {
  const { folder } = await readRun(run, store);
  const again = new TakeAgain(loadProtocol);
  for await (const event of await runTrace(folder)) again.take(event);
  const { taken } = again;
  return { valid: decideVerdict(taken), trace: folder.trace, ...taken };
}

function decideVerdict({ steps, deviations }: Taken): TraceReplay['valid'] {
  if (deviations.length === 0) return steps > 0;
  return deviations.every(({ revision }) => revision !== undefined) ? 'unknown' : false;
}

/** The result in words. */
export function traceReplayText({ valid, lives, steps, bytes, deviations }: TraceReplay): string {
  if (steps === 0) return '? the trace holds no step of a replica';
  const what = `${plural(lives, 'life', 'lives')} of replicas, ${plural(steps, 'step')}`;
  if (deviations.length === 0)
    return `✔ ${what}: fresh machines, given what was recorded, ask for the same, byte for byte (${count(bytes)} bytes)`;
  const revision = valid === 'unknown' ? deviations[0]?.revision : undefined;
  return [
    revision === undefined
      ? `✘ ${what}: ${plural(deviations.length, 'life', 'lives')} that a fresh machine does not repeat`
      : `? the trace was recorded under ${revision.recorded < revision.current ? 'older' : 'newer'} rules (protocol revision ${revision.recorded}; this version has ${revision.current}), so its deviations prove no error. Replay it with the commit named in its plan.json.`,
    ...deviations.map(
      ({ node, incarnation, step, at, what: how }) =>
        `  ${node}, incarnation ${incarnation}, step ${count(step)}, ${(at / 1000).toFixed(3)} ms: ${how}`,
    ),
  ].join('\n');
}
