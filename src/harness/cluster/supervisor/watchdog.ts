/**
 * The last resort for cleaning up a cluster. A shell waits for this process to exit and then kills the registered
 * process groups. It covers what a SIGKILL of the supervisor would leave behind: processes that do not watch their
 * stdin, and processes paused by a fault.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type { OnGroup } from '../testbed/spawn-group.ts';

/** A POSIX shell script that maintains a list of process groups and kills those still listed when its input closes. */
const SCRIPT = `
trap '' HUP INT TERM
groups=
while read -r op pid; do
  others=
  for group in $groups; do
    [ "$group" = "$pid" ] || others="$others $group"
  done
  groups=$others
  [ "$op" = add ] && groups="$groups $pid"
done
for group in $groups; do
  kill -s KILL -- "-$group" 2>/dev/null
done
`;

export class Watchdog {
  readonly #shell: ChildProcess;

  constructor() {
    this.#shell = spawn('/bin/sh', ['-c', SCRIPT], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    this.#shell.stdin?.on('error', () => {});
    this.#shell.on('error', () => {});
    this.#shell.unref();
  }

  /** Registers or unregisters a process group. */
  readonly group: OnGroup = (pid, alive) => {
    this.#shell.stdin?.write(`${alive ? 'add' : 'drop'} ${pid}\n`);
  };

  /** Stops the shell, which kills any groups that are still registered. */
  close(): void {
    this.#shell.stdin?.end();
  }
}
