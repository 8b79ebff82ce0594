/** Provides the snapshot of a plan's cluster, from the cache or by booting a guest. */
import { renameSync } from 'node:fs';
import { mkdir, rename, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getOrCreate } from '../../base/get-or-create.ts';
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import { withImageLock } from '../cluster/docker/image/image-lock.ts';
import { runTool } from '../cluster/netns/tool.ts';
import type { Plan } from '../plan/plan.ts';
import type { TestSetup } from '../plan/test-setup.ts';
import { describeCluster } from './describe-cluster.ts';
import { describeImage, type GuestImage } from './guest-image.ts';
import { Guest, GUEST_FILES, type GuestOptions } from './guest.ts';
import { findQemu } from './host-programs.ts';
import type { BootMessage, Frame } from './protocol.ts';
import {
  createWorkDirectory,
  evictSnapshots,
  hashJson,
  MANIFEST,
  readSnapshot,
  type Snapshot,
  snapshotCache,
  type SnapshotInputs,
  snapshotName,
} from './snapshot-cache.ts';

export interface StartOptions {
  readonly onPhase: (phase: string) => void;
  readonly signal: AbortSignal;
}

export interface SnapshotRecipe {
  readonly inputs: SnapshotInputs;
  readonly image: GuestImage;
  readonly message: BootMessage;
}

/** A hunt performs many runs with one image, and hashing it takes most of a second. */
const images = new Map<string, Promise<GuestImage>>();

export async function planSnapshot(plan: Plan, setup: TestSetup): Promise<SnapshotRecipe> {
  const { contents, message } = await describeCluster(plan, setup);
  const [{ version, sha256 }, image] = await Promise.all([
    findQemu(),
    getOrCreate(images, JSON.stringify(contents), () => describeImage(contents)),
  ]);
  const { memoryMb } = plan.exact as NonNullable<Plan['exact']>;
  const qemu = { ...given({ version }), sha256 };
  return {
    inputs: { qemu, image: image.sha256, cluster: hashJson(message), memoryMb },
    image,
    message,
  };
}

/** Returns the snapshot and its directory. Throws a `UserError` if the cluster does not start, or a `GuestError`. */
export async function ensureSnapshot(
  recipe: SnapshotRecipe,
  options: StartOptions,
): Promise<[Snapshot, string]> {
  const name = snapshotName(recipe.inputs);
  const dir = join(snapshotCache(), name);
  const find = async (): Promise<Snapshot> =>
    (await readSnapshot(dir)) ?? takeSnapshot(recipe, dir, options);
  return [
    (await readSnapshot(dir)) ?? (await withImageLock(name, options.onPhase, find, options.signal)),
    dir,
  ];
}

/** Boots a guest until its cluster has formed, and saves it in `into`, which must not exist. */
export async function takeSnapshot(
  { inputs, image, message }: Omit<SnapshotRecipe, 'message'> & Partial<SnapshotRecipe>,
  into: string,
  { onPhase, signal, disturbs }: StartOptions & Pick<GuestOptions, 'disturbs'>,
): Promise<Snapshot> {
  using work = createWorkDirectory();
  const path = (name: string): string => join(work.dir, name);
  onPhase(`booting a guest with ${Math.ceil(image.bytes / 2 ** 20)} MB of programs, once`);
  await writeFile(path(GUEST_FILES.image), image.archive());
  await symlink(image.kernel.path, path(GUEST_FILES.kernel));
  await runTool(['qemu-img', 'create', '-f', 'qcow2', path(GUEST_FILES.devices), '1M']);
  await using guest = await Guest.start({
    dir: work.dir,
    memoryMb: inputs.memoryMb,
    message,
    disturbs,
  });
  let serialized: Promise<void> | undefined;
  for await (const [frame] of guest.frames(signal)) {
    rejectError(frame);
    // By the first frame, the scheduler has spread concurrent guests over the cores. Without the tools, the snapshot
    // works too, but another boot may not reach the same state.
    await (serialized ??= guest.serializeThreads().catch(() => {}));
    if (frame.type === 'phase') onPhase(frame.text);
  }
  await guest.save();
  const info = await runTool(['qemu-img', 'info', '--output=json', path(GUEST_FILES.devices)]);
  const [saved] = (
    JSON.parse(info) as { snapshots: [Record<'icount' | 'vm-clock-sec' | 'vm-clock-nsec', number>] }
  ).snapshots;
  const snapshot = {
    ...inputs,
    instructions: saved.icount,
    clockNs: saved['vm-clock-sec'] * 1e9 + saved['vm-clock-nsec'],
  };
  await mkdir(path('snapshot'));
  for (const name of [GUEST_FILES.memory, GUEST_FILES.devices])
    renameSync(path(name), path(`snapshot/${name}`));
  await writeFile(path(`snapshot/${MANIFEST}`), `${JSON.stringify(snapshot)}\n`);
  await rename(path('snapshot'), into);
  evictSnapshots();
  return snapshot;
}

/** Throws the error that hermes has reported from inside the guest. */
export function rejectError(frame: Frame): void {
  if (frame.type !== 'error') return;
  const { message, hint = '' } = frame;
  const isMissing = /ENOENT|not found|No such file|Cannot find/i.test(`${message} ${hint}`);
  throw new UserError(
    `in the guest, ${message}`,
    `${hint}${isMissing ? '\nThe guest has only the files that hermes could infer; add others with --guest-file PATH.' : ''}`.trim(),
  );
}
