/**
 * The last resort for cleaning up a cluster. A shell waits for this process to exit and then kills the registered
 * process groups and marked processes. It covers what a SIGKILL of the supervisor would leave behind: processes that do
 * not watch their stdin, daemons, and processes paused by a fault.
 */
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import type { Socket } from 'node:net';
import { waitAtMost } from '../base/timers.ts';

/**
 * A POSIX shell script that maintains a list of process groups (negative numbers) and marks, and kills those still listed
 * when its input closes. The search is repeated, because a process may start another one before it is killed.
 */
const SCRIPT = `
entries=
while read -r op changed; do
  others=
  for entry in $entries; do
    [ "$entry" = "$changed" ] || others="$others $entry"
  done
  entries=$others
  [ "$op" = add ] && entries="$entries $changed"
done
for entry in $entries; do
  case $entry in
    -*) kill -s KILL -- "$entry" 2>/dev/null ;;
    *) set -- "$@" -e "$entry" ;;
  esac
done
[ $# -gt 0 ] && for round in 1 2 3; do
  for pid in $(grep -lswF "$@" /proc/[0-9]*/limits /proc/[0-9]*/environ | cut -d / -f 3); do
    kill -s KILL "$pid" 2>/dev/null
  done
done
`;

const EXIT_TIMEOUT_MS = 500;

/** A shell script that outlives this process, whose exit it detects by the end of its input. */
export class Watchdog {
  readonly #shell: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(script: string, args: readonly string[] = [], env = process.env) {
    const shell = spawn('/bin/sh', ['-c', `trap '' HUP INT TERM${script}`, 'sh', ...args], {
      detached: true,
      env,
      cwd: '/',
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    this.#exited = new Promise((resolve) => shell.on('error', resolve).on('exit', resolve));
    (shell.stdin as Socket).on('error', () => {}).unref();
    shell.unref();
    this.#shell = shell;
  }

  send(line: string): void {
    this.#shell.stdin?.write(`${line}\n`);
  }

  /** Ends the script's input and waits briefly for it to exit. */
  async close(): Promise<void> {
    this.#shell.stdin?.end();
    await waitAtMost(EXIT_TIMEOUT_MS, this.#exited);
  }
}

let groups: Watchdog | undefined;

/** Starts a program in its own process group, which does not outlive this process, however that exits. */
export function spawnGroup(
  [command = '', ...args]: readonly string[],
  options: SpawnOptions,
): ChildProcess {
  const watchdog = (groups ??= new Watchdog(SCRIPT));
  const child = spawn(command, args, { ...options, detached: true });
  // Spawn errors are ignored, because the caller detects a failure through the process's exit or a timeout.
  child.on('error', () => {});
  child.stdin?.on('error', () => {});
  const { pid } = child;
  if (pid === undefined) return child;
  watchdog.send(`add -${pid}`);
  return child.once('exit', () => watchdog.send(`drop -${pid}`));
}

/** Makes sure that no process with one of these marks outlives this process, until the returned function is called. */
export function guardMarks(marks: readonly string[]): () => void {
  const watchdog = (groups ??= new Watchdog(SCRIPT));
  // The shell would split or expand any other mark, and its parts would match unrelated processes.
  const words = marks.filter((mark) => /^\w[\w=/.-]*$/.test(mark));
  for (const word of words) watchdog.send(`add ${word}`);
  return () => words.forEach((word) => watchdog.send(`drop ${word}`));
}

/** Kills the groups that are still running. It is called just before this process exits. */
export async function killGroups(): Promise<void> {
  await groups?.close();
  groups = undefined;
}
