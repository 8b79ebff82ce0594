/** Checks the operating system, the Node version, cores, memory and the open file limit. */
import { readFileSync } from 'node:fs';
import { arch, availableParallelism, platform, release, totalmem } from 'node:os';
import { fails, works, type Finding } from './finding.ts';

/** The oldest Node version that hermes supports. */
const OLDEST_NODE = '22.13';
/** A replica uses about a dozen file descriptors and a client uses one, so a large run needs several hundred. */
const OPEN_FILES = 1024;
const GB = 2 ** 30;

export function examineMachine(): Finding[] {
  return [system(), node(), cores(), memory(), ...openFiles()];
}

function system(): Finding {
  const name =
    { linux: 'Linux', darwin: 'macOS', win32: 'Windows' }[platform() as string] ?? platform();
  const says = `${name} ${release()}, ${arch()}`;
  if (platform() === 'win32') {
    const mend = 'Checking histories and simulation work on Windows. To run clusters, use WSL.';
    return fails('machine', 'system', `${says}: clusters are not supported`, mend, true);
  }
  const under = /microsoft/i.test(release()) ? ', under WSL' : '';
  return works('machine', 'system', says + under, true);
}

function node(): Finding {
  const says = `${process.version} at ${process.execPath}`;
  if (isRecent(process.versions.node)) return works('machine', 'node', says, true);
  const mend = `Install Node ${OLDEST_NODE} or later. Where possible, npm ci installs it alongside hermes.`;
  return fails('machine', 'node', says, mend, true);
}

function isRecent(version: string): boolean {
  return version.localeCompare(OLDEST_NODE, 'en', { numeric: true }) >= 0;
}

function cores(): Finding {
  const count = availableParallelism();
  if (count >= 2) return works('machine', 'cores', `${count}`);
  const mend = 'All nodes and clients share this core. Expect long pauses, or use --nodes 3.';
  return fails('machine', 'cores', 'only one', mend);
}

function memory(): Finding {
  const limit = process.constrainedMemory();
  // A limit of 0, or one above the physical memory, means that no limit is set.
  const total = limit > 0 && limit < totalmem() ? limit : totalmem();
  const free = Math.min(process.availableMemory(), total);
  const says = `${(free / GB).toFixed(1)} GB available of ${(total / GB).toFixed(1)} GB`;
  if (free > GB) return works('machine', 'memory', says);
  return fails(
    'machine',
    'memory',
    says,
    'Five replicas need about 400 MB. Close other programs, or use --nodes 3.',
  );
}

/** Checks the soft limit on open files, on systems that have /proc. */
function openFiles(): Finding[] {
  let limits: string;
  try {
    limits = readFileSync('/proc/self/limits', 'utf8');
  } catch {
    return [];
  }
  const soft = /^Max open files\s+(\d+|unlimited)/m.exec(limits)?.[1] ?? 'unlimited';
  if (soft === 'unlimited' || Number(soft) >= OPEN_FILES)
    return [works('machine', 'open-files', `up to ${soft}`)];
  return [
    fails('machine', 'open-files', `only ${soft}`, `Raise the limit: ulimit -n ${OPEN_FILES}.`),
  ];
}
