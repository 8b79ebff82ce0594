/**
 * Finds the processes that a node has started, which its process group may not contain. Only Linux
 * reveals their markers, so on macOS a node consists of its process group and its descendants.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { findTool } from '../netns/tool.ts';

/** The value of this variable identifies the processes of a node, even those that have become daemons. */
export const MARKER_VARIABLE = 'HERMES_PROCESS';

/**
 * Returns all descendants of a process regardless of process group. PostgreSQL, for example, puts each of its processes
 * in its own group.
 */
export function findDescendants(pid: number): readonly number[] {
  return [...findParents(pid).keys()];
}

/** Returns the parent of each descendant. Parents precede their children. */
export function findParents(pid: number): Map<number, number> {
  const getChildren = process.platform === 'linux' ? childrenFromProc : childrenFromPs();
  const parents = new Map(getChildren(pid).map((child) => [child, pid]));
  // The loop also visits pids that are added while it runs.
  for (const each of parents.keys())
    for (const child of getChildren(each)) parents.set(child, each);
  return parents;
}

function childrenFromProc(pid: number): readonly number[] {
  // Each thread lists only the children that it has started.
  return listProc(`${pid}/task`).flatMap((thread) =>
    readProc(`${pid}/task/${thread}/children`).split(' ').filter(Boolean).map(Number),
  );
}

function childrenFromPs(): (pid: number) => readonly number[] {
  const output = execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' });
  const rows = output.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  return (pid) => rows.filter(([, parent]) => parent === pid).map(([child]) => child as number);
}

/**
 * Returns a command prefix that marks a program and its descendants in a second way, because Patroni filters the
 * environment and PostgreSQL overwrites it. The limit on file locks is inherited, and Linux does not enforce it
 * (getrlimit(2)). Unlike a cgroup, it needs no privileges. The prefix execs the program, so the pid is preserved.
 */
export function createMarkPrefix(marker: string): string[] {
  if (!/^Max file locks +\S+ +unlimited/m.test(readProc('self/limits'))) return [];
  const limit = toLockLimit(marker);
  const prlimit = findTool('prlimit');
  if (prlimit !== undefined) return [resolve(prlimit), `--locks=${limit}:`, '--'];
  // A shell is the second choice, because it may drop variables such as `discovery.type`. The option depends on the shell.
  const script = `{ ulimit -S -x ${limit} || ulimit -S -w ${limit}; } 2>/dev/null; exec "$@"`;
  return ['/bin/sh', '-c', script, 'sh'];
}

/** Returns the words by which a marked process can be recognized in its `limits` or `environ` file. */
export function listMarks(marker: string): [limit: string, variable: string] {
  return [String(toLockLimit(marker)), `${MARKER_VARIABLE}=${marker}`];
}

function toLockLimit(marker: string): number {
  return 2 ** 48 + createHash('sha256').update(marker).digest().readUIntBE(0, 6);
}

/** Returns the processes that have this marker. Only Linux reveals them. */
export function findMarked(marker: string): number[] {
  return listPids().filter((pid) => hasMarker(pid, marker));
}

export function hasMarker(pid: number, marker: string): boolean {
  const [limit, variable] = listMarks(marker);
  return (
    readProc(`${pid}/limits`).includes(` ${limit} `) ||
    readProc(`${pid}/environ`).includes(`${variable}\0`)
  );
}

/** Reads /proc/PID/stat. The start time distinguishes a process from a later one with the same pid. */
export function readStat(pid: number): { state: string; parent: number; startTime: string } {
  const stat = readProc(`${pid}/stat`);
  // The fields follow the command name, which is in parentheses and may contain any character.
  const [state = '', parent = 0, ...rest] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { state, parent: Number(parent), startTime: rest[17] ?? '' };
}

export function listPids(): number[] {
  return listProc('')
    .map(Number)
    .filter((pid) => pid > 0);
}

/** Returns nothing if the process has just exited, or belongs to another user. The same holds for `readProc`. */
export function listProc(path: string): string[] {
  try {
    return readdirSync(`/proc/${path}`);
  } catch {
    return [];
  }
}

export function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8');
  } catch {
    return '';
  }
}
