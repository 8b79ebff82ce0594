/**
 * Stores the snapshots of formed clusters. The cache is bounded, so a run that must stay replayable gets hard links to
 * the files of its snapshot.
 */
import { createHash } from 'node:crypto';
import {
  existsSync,
  globSync,
  mkdtempDisposableSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
} from 'node:fs';
import { link, mkdir, readFile, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { makeDirectory } from '../../history/make-directory.ts';
import { isAlive } from '../../history/spool.ts';
import { cacheDirectory } from '../../cluster/docker/image/image-lock.ts';
import { runTool } from '../../cluster/netns/tool.ts';
import type { Build } from '../../cluster/runtime.ts';

const MAX_CACHE_BYTES = 8 * 2 ** 30;
const WORK_PREFIX = '.work-';
export const MANIFEST = 'snapshot.json';

/** Everything that determines a snapshot. */
export interface SnapshotInputs {
  readonly qemu: Pick<Build, 'version' | 'sha256'>;
  /** The hashes of the guest's files and of the cluster's settings. */
  readonly image: string;
  readonly cluster: string;
  readonly memoryMb: number;
}

export interface Snapshot extends SnapshotInputs {
  /** The instructions and the time until the snapshot. They show whether another boot has reached the same state. */
  readonly instructions: number;
  readonly clockNs: number;
}

export function hashJson(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex');
}

export function snapshotName({ qemu, image, cluster, memoryMb }: SnapshotInputs): string {
  return `snapshot-${hashJson([qemu.sha256, image, cluster, memoryMb]).slice(0, 16)}`;
}

export function snapshotCache(): string {
  const dir = join(cacheDirectory(), 'guests');
  makeDirectory(dir);
  return dir;
}

/** Returns the snapshot in a directory, and marks it as recently used. */
export async function readSnapshot(dir: string): Promise<Snapshot | undefined> {
  const text = await readFile(join(dir, MANIFEST), 'utf8').catch(() => undefined);
  if (text === undefined) return undefined;
  if (dirname(dir) === snapshotCache()) utimesSync(dir, new Date(), new Date());
  return JSON.parse(text) as Snapshot;
}

/** Creates the working directory of a guest. If this process is killed, the next one removes it. */
export function createWorkDirectory(): { readonly path: string } & Disposable {
  const cache = snapshotCache();
  for (const name of readdirSync(cache))
    if (name.startsWith(WORK_PREFIX) && !isAlive(Number.parseInt(name.slice(WORK_PREFIX.length))))
      rmSync(join(cache, name), { recursive: true, force: true });
  return mkdtempDisposableSync(join(cache, `${WORK_PREFIX}${process.pid}-`));
}

/** Removes the least recently used snapshots beyond the limit, but never the latest. */
export function evictSnapshots(cache = snapshotCache(), maxBytes = MAX_CACHE_BYTES): void {
  const dirs = globSync('snapshot-*', { cwd: cache })
    .map((name) => join(cache, name))
    .toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  let bytes = 0;
  for (const [i, dir] of dirs.entries()) {
    for (const name of readdirSync(dir)) bytes += 512 * statSync(join(dir, name)).blocks;
    if (i > 0 && bytes > maxBytes) rmSync(dir, { recursive: true, force: true });
  }
}

/**
 * Adds a snapshot to a run's directory, if the cache or a neighbouring run still has it. If the cache is on another file
 * system, the neighbours share one copy.
 */
export async function attachSnapshot(runDir: string, snapshot: SnapshotInputs): Promise<void> {
  const name = snapshotName(snapshot);
  const neighbours = globSync(`*/${name}`, { cwd: dirname(runDir) }).map((dir) =>
    join(dirname(runDir), dir),
  );
  const source = [...neighbours, join(snapshotCache(), name)].find((dir) => existsSync(dir));
  if (source === undefined || existsSync(join(runDir, name))) return;
  const staging = join(runDir, `.${name}`);
  await rm(staging, { recursive: true, force: true });
  await mkdir(staging);
  for (const file of readdirSync(source).map((each) => join(source, each)))
    await link(file, join(staging, basename(file))).catch(() =>
      runTool(['cp', '--sparse=always', file, staging], { timeoutMs: 600_000 }),
    );
  await rename(staging, join(runDir, name));
}
