/** Repeats an exact run, and compares everything that the guest sends with the recording. */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { RunToRecord } from '../../runner/run/record-run.ts';
import type { ExactRecord } from './exact-record.ts';
import { GuestError } from './guest.ts';
import { findQemu } from './host-programs.ts';
import { type GuestRun, runGuest } from './run-guest.ts';
import { readSnapshot, snapshotCache, snapshotName } from './snapshot-cache.ts';
import { migratePlan } from '../../runner/run/results/migrate.ts';
import { ensureSnapshot, planSnapshot, type StartOptions } from './take-snapshot.ts';

export interface ReplayOptions
  extends StartOptions, Pick<GuestRun, 'shellAt' | 'onStop' | 'onFrame'> {
  /** Provides the setup, which is needed only to rebuild a snapshot that no longer exists. */
  readonly restoreSetup: () => Promise<RunToRecord['setup']>;
}

/** The first difference. If the histories are equal and only the logs or the result differ, `event` is null. */
export interface Divergence {
  readonly event: number | null;
  readonly recorded: string | null;
  readonly replayed: string | null;
}

/**
 * Returns undefined if the replay is identical, and otherwise stops at the first difference. Throws a `UserError` before
 * the run starts if the emulator or the snapshot differs.
 */
export async function replayExactly(
  directory: RunDirectory,
  record: ExactRecord,
  options: ReplayOptions,
): Promise<Divergence | undefined> {
  // The first line is the header, so the event with index i is in line i + 1.
  const recorded = (await readFile(directory.history, 'utf8')).split('\n').slice(0, -1);
  const { shellAt } = options;
  const last = recorded.length - 2;
  if (shellAt !== undefined && shellAt > last)
    throw new UserError(`Invalid --shell-at ${shellAt}: the run's last event is ${last}.`);
  const finished = new AbortController();
  let line = 0;
  let divergence: Divergence | undefined;
  const compare = (replayed: string | null): void => {
    const expected = recorded[line++] ?? null;
    // A run that was interrupted has recorded only the beginning of its history.
    if (expected === null && record.sha256 === null) finished.abort();
    if (finished.signal.aborted || expected === replayed) return;
    divergence = { event: Math.max(0, line - 2), recorded: expected, replayed };
    finished.abort();
  };
  try {
    const snapshotDir = await locateSnapshot(directory.dir, record, options);
    options.onPhase('replaying the run from its snapshot');
    const sha256 = await runGuest({
      ...options,
      snapshotDir,
      memoryMb: record.snapshot.memoryMb,
      message: record.message,
      signal: AbortSignal.any([options.signal, finished.signal]),
      onHistory: (text) => text.split('\n').slice(0, -1).forEach(compare),
    });
    if (shellAt !== undefined && line === shellAt + 1) return divergence;
    compare(null);
    if (sha256 !== (record.sha256 ?? sha256))
      divergence ??= { event: null, recorded: null, replayed: null };
  } catch (error) {
    const endsAlike =
      error instanceof GuestError && record.sha256 === null && line === recorded.length;
    if (error instanceof GuestError && !endsAlike)
      throw new UserError(`the replay failed: ${error.message}.`, error.console.slice(-1000));
    if (!endsAlike && error !== finished.signal.reason) throw error;
  }
  return divergence;
}

async function locateSnapshot(
  runDir: string,
  { snapshot, message }: ExactRecord,
  options: ReplayOptions,
): Promise<string> {
  const qemu = await findQemu();
  const describe = ({ version, sha256 }: typeof snapshot.qemu): string =>
    `${version} (${sha256.slice(0, 12)})`;
  if (qemu.sha256 !== snapshot.qemu.sha256)
    throw new UserError(
      `the run was recorded with QEMU ${describe(snapshot.qemu)}, but this is ${describe(qemu)}, which would give another history.`,
      'Install that build of QEMU, or search again with the hermes fuzz command in the report.',
    );
  const isSame = (found: typeof snapshot | undefined): boolean =>
    found?.instructions === snapshot.instructions && found.clockNs === snapshot.clockNs;
  // An exported run has a snapshot only once, even if its shrunk run uses the same one.
  const places = [runDir, join(runDir, 'shrunk'), dirname(runDir), snapshotCache()];
  for (const dir of places.map((parent) => join(parent, snapshotName(snapshot))))
    if (isSame(await readSnapshot(dir))) return dir;
  const recipe = await planSnapshot(migratePlan(message.plan), await options.restoreSetup());
  const fix =
    'Export the run with hermes serve on the machine that still has the snapshot, or run its hermes fuzz command again.';
  if (snapshotName(recipe.inputs) !== snapshotName(snapshot))
    throw new UserError(
      `the run's snapshot is gone, and ${recipe.inputs.image === snapshot.image ? 'the environment gives other settings' : 'the programs on this machine give another image'}, so the history would differ.`,
      fix,
    );
  const [rebuilt, dir] = await ensureSnapshot(recipe, options);
  if (isSame(rebuilt)) return dir;
  throw new UserError("the run's snapshot is gone, and a new boot reached another state.", fix);
}
