/** Stops a node's processes briefly to install the clock stub in those that lack it. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ProcessClock } from './process-clock.ts';
import { unlessExited } from './process-memory.ts';

const TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 1;

type Outcome = 'done' | 'running' | 'reading-clock';

export interface NodeProcesses {
  /** Returns the current pids, with parents before their children. */
  readonly list: () => readonly number[];
  /** Returns whether a fault keeps the processes stopped. Those that are found stopped stay stopped in any case. */
  readonly isPaused: () => boolean;
  /** Calls `action` while the engine keeps the processes' container frozen. */
  readonly whileFrozen?: (<T>(action: () => T) => Promise<T>) | undefined;
}

/**
 * `pids` must list parents before their children. Processes are stopped in that order and continued in reverse, so that
 * a parent that waits for stopped children, such as `su` or a shell with job control, never finds one.
 */
export async function installStubs(
  pids: readonly number[],
  { isPaused, whileFrozen }: NodeProcesses,
): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  const stopped = new Set<number>();
  const attempt = async (pid: number): Promise<Outcome> => {
    // The kernel discards a SIGSTOP that reaches the init process from within its own PID namespace.
    if (pid === 1 && whileFrozen !== undefined)
      return ProcessClock.with(pid, (clock) => clock.installed) === false
        ? whileFrozen(() => tryInstall(pid))
        : 'done';
    // The signal is repeated because the node may be resumed in the meantime.
    if (isRunning(pid) && signal(pid, 'SIGSTOP')) stopped.add(pid);
    const outcome = tryInstall(pid);
    if (outcome === 'reading-clock' && stopped.has(pid) && !isPaused()) signal(pid, 'SIGCONT');
    return outcome;
  };
  try {
    for (const pid of pids)
      while ((await attempt(pid)) !== 'done') {
        if (performance.now() > deadline)
          throw new Error(`process ${pid} did not stop at a point where its clock can be set`);
        await sleep(POLL_INTERVAL_MS);
      }
  } finally {
    if (!isPaused()) for (const pid of [...stopped].reverse()) signal(pid, 'SIGCONT');
  }
}

/** This function is synchronous, so that the driver cannot resume the process between the check and the write. */
function tryInstall(pid: number): Outcome {
  // A thread may wake up during the first pass, before another thread has acted on the signal.
  const counters = programCounters(pid) && programCounters(pid);
  if (counters === undefined) return 'running';
  const installed = ProcessClock.with(pid, (clock) => clock.installed || clock.install(counters));
  return installed === false ? 'reading-clock' : 'done';
}

/**
 * Returns the program counter of each thread, or undefined if any thread is runnable. A blocked thread need not be in
 * the stopped state, which a frozen container or a stalled write never reaches.
 */
function programCounters(pid: number): number[] | undefined {
  const threads = unlessExited(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  const counters = threads.map((thread) => {
    const line = unlessExited(() => readFileSync(`/proc/${pid}/task/${thread}/syscall`, 'latin1'));
    return Number(line?.split(' ').at(-1) ?? 0);
  });
  return counters.some(Number.isNaN) ? undefined : counters;
}

function isRunning(pid: number): boolean {
  const stat = unlessExited(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
  return stat !== undefined && stat[stat.lastIndexOf(')') + 2] !== 'T';
}

function signal(pid: number, name: NodeJS.Signals): boolean {
  return unlessExited(() => process.kill(pid, name)) ?? false;
}
