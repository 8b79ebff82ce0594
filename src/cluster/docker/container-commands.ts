/** Pauses, resumes and kills containers. */
import { waitUntil } from '../../base/timers.ts';
import { UserError } from '../../base/user-error.ts';
import { type Engine, getStderr } from './engine.ts';

/** The timeout includes a service's `stop_grace_period`. */
const COMMAND_TIMEOUT_MS = 120_000;
const EXEC_START = { intervalMs: 20, timeoutMs: 10_000 };

/** Pauses or resumes a container. Returns false if its state does not allow that. */
export function setFrozen(engine: Engine, container: string, paused: boolean): Promise<boolean> {
  return engine.mutex.run(container, () => sendFreeze(engine, container, paused));
}

/** Runs `action` while a container is frozen. A container that was already paused stays paused. */
export function whileFrozen(
  engine: Engine,
  container: string,
  action: () => Promise<unknown>,
): Promise<void> {
  return engine.mutex.run(container, async () => {
    const wasRunning = await sendFreeze(engine, container, true);
    await action().finally(() => wasRunning && sendFreeze(engine, container, false));
  });
}

/**
 * Runs a `docker exec`, and keeps the container from being frozen until its process has started. In containerd 1.6.20, a
 * container that is frozen in the meantime may deadlock, and can then be neither resumed nor removed.
 */
export async function guardExec<T>(
  { mutex, execs }: Engine,
  container: string,
  exec: () => Promise<T>,
): Promise<T> {
  const add = (change: number): void =>
    void execs.set(container, (execs.get(container) ?? 0) + change);
  await mutex.run(container, async () => add(1));
  try {
    return await exec();
  } finally {
    add(-1);
  }
}

/** The main process and the process of each `docker exec` are those whose parents are outside the container. */
async function haveExecsStarted(engine: Engine, container: string): Promise<boolean> {
  const execs = engine.execs.get(container) ?? 0;
  if (execs === 0) return true;
  // This fails if the container has stopped or the engine's host has no `ps`, and a wait would change neither.
  const table = await engine.call(['top', container, '-eo', 'pid,ppid,comm']).catch(() => '');
  const [, ...rows] = table
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
  // A running health check would otherwise be counted in place of a process that is still starting.
  if (rows.some((row) => row[2]?.startsWith('runc:'))) return false;
  const pids = new Set(rows.map(([pid]) => pid));
  const roots = rows.filter(([, parent]) => !pids.has(parent));
  return table === '' || roots.length > execs;
}

/** This makes up to three attempts, because freezing can fail while a process is starting in the container. */
async function sendFreeze(engine: Engine, container: string, paused: boolean): Promise<boolean> {
  if (paused) await waitUntil(() => haveExecsStarted(engine, container), EXEC_START);
  for (let tries = 1; ; tries += 1) {
    try {
      return await sendCommand(engine, container, [paused ? 'pause' : 'unpause']);
    } catch (error) {
      if (tries === 3 || !/unable to (un)?freeze|unable to thaw/i.test((error as Error).message))
        throw error;
    }
  }
}

/** Sends a command to the engine. Returns false if the container's state does not allow it. */
export async function sendCommand(
  engine: Engine,
  container: string,
  command: readonly string[],
): Promise<boolean> {
  try {
    await engine.call([...command, container], { timeoutMs: COMMAND_TIMEOUT_MS });
    return true;
  } catch (error) {
    if (/is not running|is not paused|already paused|No such container/i.test(getStderr(error)))
      return false;
    throw new UserError((error as Error).message);
  }
}
