/** Provides the snapshot of a plan's cluster, from the cache or by booting a guest. */
import { mkdir, rename, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withImageLock } from '../../cluster/docker/image/image-lock.ts';
import { runTool } from '../../cluster/netns/tool.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { RunToRecord } from '../../runner/run/record-run.ts';
import { describeCluster } from './describe-cluster.ts';
import { describeImage, type GuestImage } from './guest-image.ts';
import { Guest, GUEST_FILES, type GuestOptions } from './guest.ts';
import { findQemu } from './host-programs.ts';
import * as cache from './snapshot-cache.ts';

export interface StartOptions {
  readonly onPhase: (phase: string) => void;
  readonly signal: AbortSignal;
}

export interface SnapshotRecipe extends Pick<GuestOptions, 'message' | 'disturbs'> {
  readonly inputs: cache.SnapshotInputs;
  readonly image: GuestImage;
}

/** A hunt performs many runs with one image, and hashing it takes most of a second. */
const images = new Map<string, Promise<GuestImage>>();

export async function planSnapshot(
  plan: Plan,
  setup: RunToRecord['setup'],
): Promise<SnapshotRecipe> {
  const [contents, message] = await describeCluster(plan, setup);
  const described = images.getOrInsertComputed(JSON.stringify(contents), () =>
    describeImage(contents),
  );
  const [{ path: _, ...qemu }, image] = await Promise.all([findQemu(), described]);
  const { memoryMb } = plan.exact as NonNullable<Plan['exact']>;
  const inputs = { qemu, image: image.sha256, cluster: cache.hashJson(message), memoryMb };
  return { inputs, image, message };
}

/** Returns the snapshot and its directory. Throws a `UserError` if the cluster does not start, or a `GuestError`. */
export async function ensureSnapshot(
  recipe: SnapshotRecipe,
  options: StartOptions,
): Promise<[cache.Snapshot, string]> {
  const dir = join(cache.snapshotCache(), cache.snapshotName(recipe.inputs));
  const find = async (): Promise<cache.Snapshot> =>
    (await cache.readSnapshot(dir)) ?? takeSnapshot(recipe, dir, options);
  const cached = await cache.readSnapshot(dir);
  return [cached ?? (await withImageLock(dir, options.onPhase, find, options.signal)), dir];
}

type SavedState = Record<'icount' | 'vm-clock-sec' | 'vm-clock-nsec', number>;

/** Boots a guest until its cluster has formed, and saves it in `into`, which must not exist. */
export async function takeSnapshot(
  { inputs, image, ...boot }: SnapshotRecipe,
  into: string,
  { onPhase, signal }: StartOptions,
): Promise<cache.Snapshot> {
  using work = cache.createWorkDirectory();
  const path = (name: string): string => join(work.path, name);
  onPhase(`booting a guest with ${Math.ceil(image.bytes / 2 ** 20)} MB of programs, once`);
  await writeFile(path(GUEST_FILES.image), image.archive());
  await symlink(image.kernel.path, path(GUEST_FILES.kernel));
  await runTool(['qemu-img', 'create', '-f', 'qcow2', path(GUEST_FILES.devices), '1M']);
  await using guest = await Guest.start({ ...boot, dir: work.path, memoryMb: inputs.memoryMb });
  let serialized: Promise<void> | undefined;
  for await (const [frame] of guest.frames(signal)) {
    // By the first frame, the scheduler has spread concurrent guests over the cores. If this fails, the snapshot works
    // too, but another boot may not reach the same state.
    await (serialized ??= guest.serializeThreads().catch(() => {}));
    if (frame.type === 'phase') onPhase(frame.text);
  }
  await guest.save();
  const info = await runTool(['qemu-img', 'info', '--output=json', path(GUEST_FILES.devices)]);
  const [saved] = (JSON.parse(info) as { snapshots: [SavedState] }).snapshots;
  const clockNs = saved['vm-clock-sec'] * 1e9 + saved['vm-clock-nsec'];
  const snapshot = { ...inputs, instructions: saved.icount, clockNs };
  await mkdir(path('snapshot'));
  for (const name of [GUEST_FILES.memory, GUEST_FILES.devices])
    await rename(path(name), path(`snapshot/${name}`));
  await writeFile(path(`snapshot/${cache.MANIFEST}`), `${JSON.stringify(snapshot)}\n`);
  await rename(path('snapshot'), into);
  cache.evictSnapshots();
  return snapshot;
}
