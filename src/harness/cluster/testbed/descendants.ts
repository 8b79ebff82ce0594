/**
 * Finds all descendants of a process regardless of process group. PostgreSQL, for example, puts each of its processes
 * in its own group.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** For a process without children, this reads only one file. */
export function descendantsOf(pid: number): readonly number[] {
  const childrenOf = process.platform === 'linux' ? childrenByKernel : childrenByTable();
  const found = [pid];
  // The loop also visits pids that are added while it runs.
  for (const each of found) found.push(...childrenOf(each));
  return found.slice(1);
}

function childrenByKernel(pid: number): readonly number[] {
  try {
    const said = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    return said.split(' ').filter(Boolean).map(Number);
  } catch {
    return []; // The process has just exited.
  }
}

function childrenByTable(): (pid: number) => readonly number[] {
  const said = execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' });
  const rows = said.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  return (pid) => rows.filter(([, parent]) => parent === pid).map(([child]) => child as number);
}
