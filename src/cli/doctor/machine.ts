/** Checks the operating system, the Node version, cores, memory and the open file limit. */
import { readFileSync } from 'node:fs';
import { arch, availableParallelism, platform, release, totalmem } from 'node:os';
import { failed, passed, type Finding } from './finding.ts';

/** A replica uses about a dozen file descriptors and a client uses one, so a large run needs several hundred. */
const MIN_OPEN_FILES = 1024;
const GB = 2 ** 30;

export function examineMachine(): Finding[] {
  return [checkSystem(), checkNode(), checkCores(), checkMemory(), ...checkOpenFiles()];
}

function checkSystem(): Finding {
  const name =
    { linux: 'Linux', darwin: 'macOS', win32: 'Windows' }[platform() as string] ?? platform();
  const description = `${name} ${release()}, ${arch()}`;
  if (platform() === 'win32') {
    const fix = 'Checking histories and simulation work on Windows. To run clusters, use WSL.';
    return failed('machine', 'system', `${description}: clusters are not supported`, fix, true);
  }
  const wslNote = /microsoft/i.test(release()) ? ', under WSL' : '';
  return passed('machine', 'system', description + wslNote, true);
}

/** The launcher has already rejected a version that is too old. */
function checkNode(): Finding {
  return passed('machine', 'node', `${process.version} at ${process.execPath}`, true);
}

function checkCores(): Finding {
  const count = availableParallelism();
  if (count >= 2) return passed('machine', 'cores', `${count}`);
  const fix = 'All nodes and clients share this core. Expect long pauses, or use --nodes 3.';
  return failed('machine', 'cores', 'only one', fix);
}

function checkMemory(): Finding {
  const limit = process.constrainedMemory();
  // A limit of 0, or one above the physical memory, means that no limit is set.
  const total = limit > 0 && limit < totalmem() ? limit : totalmem();
  const free = Math.min(process.availableMemory(), total);
  const description = `${(free / GB).toFixed(1)} GB available of ${(total / GB).toFixed(1)} GB`;
  if (free > GB) return passed('machine', 'memory', description);
  return failed(
    'machine',
    'memory',
    description,
    'Five replicas need about 400 MB. Close other programs, or use --nodes 3.',
  );
}

/** Checks the soft limit on open files, on systems that have /proc. */
function checkOpenFiles(): Finding[] {
  let limits: string;
  try {
    limits = readFileSync('/proc/self/limits', 'utf8');
  } catch {
    return [];
  }
  const soft = /^Max open files\s+(\d+|unlimited)/m.exec(limits)?.[1] ?? 'unlimited';
  if (soft === 'unlimited' || Number(soft) >= MIN_OPEN_FILES)
    return [passed('machine', 'open-files', `up to ${soft}`)];
  return [
    failed(
      'machine',
      'open-files',
      `only ${soft}`,
      `Raise the limit: ulimit -n ${MIN_OPEN_FILES}.`,
    ),
  ];
}
