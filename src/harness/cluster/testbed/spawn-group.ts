/** Programs of this machine that must not outlive their testbed, whatever ends it. */
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';

/** Told of each process group that must not outlive the testbed, and of its end. */
export type OnGroup = (pid: number, alive: boolean) => void;

/** Starts a program in a process group of its own. */
export function spawnGroup(
  [command = '', ...args]: readonly string[],
  options: SpawnOptions,
  onGroup: OnGroup,
): ChildProcess {
  const child = spawn(command, args, { ...options, detached: true });
  // What goes wrong shows by its end, or by its silence.
  child.on('error', () => {});
  child.stdin?.on('error', () => {});
  const { pid } = child;
  if (pid === undefined) return child;
  onGroup(pid, true);
  return child.once('exit', () => onGroup(pid, false));
}
