/**
 * Gives each node an equal CPU share through its own cgroup (v1 or v2). Without a limit, a leader uses the cores that
 * its idle followers leave free and never saturates.
 */
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

/** The smallest quota that the kernel accepts, in µs. */
const LEAST_US = 1000;
/** The shortest quota period, in µs. */
const PERIOD_US = 2000;

/** A cgroup under which child groups can be created, with the function that writes their quotas. */
interface Place {
  readonly folder: string;
  write(group: string, quotaUs: number | undefined, periodUs: number): void;
}

export class CpuGroup {
  readonly #place: Place;
  readonly #folder: string;

  constructor(place: Place, name: string) {
    this.#place = place;
    this.#folder = join(place.folder, name);
    mkdirSync(this.#folder);
  }

  /** Moves processes into the group. Their future children inherit it. */
  take(pids: readonly number[]): void {
    for (const pid of pids) {
      try {
        writeFileSync(join(this.#folder, 'cgroup.procs'), String(pid));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error; // ESRCH means that the process has exited.
      }
    }
  }

  /**
   * Limits the group to `cores`, or removes the limit if it is undefined. A short period keeps throttling delays small.
   */
  limit(cores: number | undefined): void {
    const period = Math.max(PERIOD_US, Math.ceil(LEAST_US / (cores ?? 1)));
    const quota = cores === undefined ? undefined : Math.round(cores * period);
    this.#place.write(this.#folder, quota, period);
  }

  /** Removes the group. Its processes must have exited. */
  remove(): void {
    removeGroup(this.#folder);
  }
}

/**
 * Returns a factory for cgroups, or the reason that none can be created. The parameters are the cgroup mount point and
 * this process's cgroup file.
 */
export function cpuGroups(
  root = '/sys/fs/cgroup',
  own = '/proc/self/cgroup',
): ((name: string) => CpuGroup) | string {
  if (!existsSync(own)) return 'this system does not support cgroups';
  const place = [...placesOf(root, readFileSync(own, 'utf8'))].find(works);
  if (place === undefined) return 'cannot create a cgroup; try running as root';
  removeStale(place.folder);
  return (name) => new CpuGroup(place, `${PREFIX}${process.pid}-${name}`);
}

const PREFIX = 'hermes-bench-';

/**
 * Yields the candidate parents, from this process's group up to the root. Each line has the form
 * `number:controllers:path`.
 */
function* placesOf(root: string, own: string): Generator<Place> {
  for (const line of own.trim().split('\n')) {
    const [, controllers = '', ...rest] = line.split(':');
    const path = rest.join(':');
    const first = controllers.split(',').includes('cpu');
    if (!first && controllers !== '') continue;
    const mount = first ? join(root, existsSync(join(root, 'cpu')) ? 'cpu' : controllers) : root;
    for (const folder of upwards(mount, path))
      if (existsSync(folder)) yield { folder, write: first ? writeFirst : writeSecond };
  }
}

function* upwards(mount: string, path: string): Generator<string> {
  for (let at = path; at !== '/'; at = dirname(at)) yield join(mount, at);
  yield mount;
}

function writeFirst(group: string, quotaUs: number | undefined, periodUs: number): void {
  // Clear the quota first, because the old quota could be invalid with the new period.
  writeFileSync(join(group, 'cpu.cfs_quota_us'), '-1');
  writeFileSync(join(group, 'cpu.cfs_period_us'), String(periodUs));
  writeFileSync(join(group, 'cpu.cfs_quota_us'), String(quotaUs ?? -1));
}

function writeSecond(group: string, quotaUs: number | undefined, periodUs: number): void {
  writeFileSync(join(group, 'cpu.max'), `${quotaUs ?? 'max'} ${periodUs}`);
}

/** Tests a parent by creating and removing a group. */
function works(place: Place): boolean {
  const trial = join(place.folder, `${PREFIX}${process.pid}-trial`);
  try {
    if (place.write === writeSecond) enableCpu(place.folder);
    // Moving a process between groups requires write access to their common ancestor.
    accessSync(join(place.folder, 'cgroup.procs'), constants.W_OK);
    mkdirSync(trial);
    place.write(trial, LEAST_US, 2 * LEAST_US);
    return true;
  } catch {
    return false;
  } finally {
    removeGroup(trial);
  }
}

function enableCpu(folder: string): void {
  const control = join(folder, 'cgroup.subtree_control');
  if (!readFileSync(control, 'utf8').split(/\s+/).includes('cpu')) writeFileSync(control, '+cpu');
}

/** Removes the groups left by benchmarks that were killed. */
function removeStale(folder: string): void {
  for (const name of readdirSync(folder)) {
    const pid = Number(name.startsWith(PREFIX) ? name.slice(PREFIX.length).split('-')[0] : 0);
    if (pid > 0 && !existsSync(`/proc/${pid}`)) removeGroup(join(folder, name));
  }
}

/** Removes a group. rmdir is enough because its files belong to the kernel. */
function removeGroup(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // The group is missing or still has a process, in which case the next benchmark removes it.
  }
}
