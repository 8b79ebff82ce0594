/**
 * All descendants of a process, in whatever process group they are: PostgreSQL gives each of its processes a group of
 * its own.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** For a program without children, this only reads one file. */
export function descendantsOf(pid: number): readonly number[] {
  const childrenOf = process.platform === 'linux' ? childrenByKernel : childrenByTable();
  const found = [pid];
  // The loop also visits what is added during it.
  for (const each of found) found.push(...childrenOf(each));
  return found.slice(1);
}

function childrenByKernel(pid: number): readonly number[] {
  try {
    const said = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    return said.split(' ').filter(Boolean).map(Number);
  } catch {
    return []; // it has just ended
  }
}

function childrenByTable(): (pid: number) => readonly number[] {
  const said = execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' });
  const rows = said.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  return (pid) => rows.filter(([, parent]) => parent === pid).map(([child]) => child as number);
}
