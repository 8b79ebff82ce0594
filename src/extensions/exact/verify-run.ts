/** Replays a failed run once, because nothing guarantees that QEMU is deterministic. */
import type { BestEffort } from '../../runner/run/best-effort.ts';
import type { RunToRecord } from '../../runner/run/record-run.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { readExactRecord } from './exact-record.ts';
import { replayExactly } from './replay-exactly.ts';
import { attachSnapshot } from './snapshot-cache.ts';

/** An error or an interruption leaves the run unverified, because it must not hide the verdict. */
export async function verifyRun(
  { directory, setup, options, observer }: RunToRecord,
  needsReplay: boolean,
  attempts: BestEffort,
): Promise<NonNullable<Results['exact']>> {
  const record = needsReplay ? await readExactRecord(directory.dir) : undefined;
  if (record === undefined) return { verified: null };
  await attempts.try('keeping the snapshot', () => attachSnapshot(directory.dir, record.snapshot));
  const verified = await attempts.try('replaying the run', async () => {
    const divergence = await replayExactly(directory, record, {
      restoreSetup: async () => setup,
      onPhase: (phase) => observer.onPhase?.(phase),
      signal: AbortSignal.any([options.interrupt, options.abort]),
    });
    return divergence ? { verified: false, differsAt: divergence.event } : { verified: true };
  });
  return verified ?? { verified: null };
}
