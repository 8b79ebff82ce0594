/** Performs a run from a snapshot, and writes the files that the guest sends into the run's directory. */
import { createHash } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { copyFile, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { Guest, GUEST_FILES, type GuestOptions } from './guest.ts';
import type { Frame, RunMessage } from './protocol.ts';
import { createWorkDirectory } from './snapshot-cache.ts';

/** A snapshot may come from another person, so its guest may write no other files. */
const RUN_FILE = /^(?:(?:history|events|log-times)\.jsonl|nodes\/[\w-][\w.-]*\.log)$/;

export interface GuestRun extends Omit<GuestOptions, 'dir' | 'message'> {
  readonly snapshotDir: string;
  readonly message: RunMessage;
  /** The directory for the run's files. Without it, they are discarded. */
  readonly into?: string | undefined;
  readonly signal: AbortSignal;
  readonly onFrame?: (frame: Frame) => void;
  /** Called with each part of the history, which consists of whole lines. */
  readonly onHistory: (text: string) => void;
  /** Called once the guest has paused for a shell. */
  readonly onStop?: (guest: Guest) => Promise<void>;
}

/** Returns the hash of everything that the guest has sent, which includes the nodes' logs. */
export async function runGuest(run: GuestRun): Promise<string> {
  using work = createWorkDirectory();
  await symlink(resolve(run.snapshotDir, GUEST_FILES.memory), join(work.path, GUEST_FILES.memory));
  // QEMU writes to the file from which it loads the devices.
  await copyFile(join(run.snapshotDir, GUEST_FILES.devices), join(work.path, GUEST_FILES.devices));
  await using guest = await Guest.start({ ...run, dir: work.path });
  const hash = createHash('sha256');
  let isStopped = false;
  for await (const [frame, bytes] of guest.frames(run.signal)) {
    hash.update(JSON.stringify(frame)).update(bytes);
    run.onFrame?.(frame);
    isStopped ||= frame.type === 'stopped';
    if (frame.type === 'stopped') run.onHistory(frame.history);
    if (frame.type !== 'file' || !RUN_FILE.test(frame.name)) continue;
    if (run.into !== undefined) appendFileSync(join(run.into, frame.name), bytes);
    if (frame.name === 'history.jsonl') run.onHistory(bytes.toString());
  }
  if (isStopped) await run.onStop?.(guest);
  return hash.digest('hex');
}
