/** Pauses, resumes and kills containers. */
import { UserError } from '../../base/user-error.ts';
import { type Engine, getStderr } from './engine.ts';

/** The timeout includes a service's `stop_grace_period`. */
const COMMAND_TIMEOUT_MS = 120_000;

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

/** This makes up to three attempts, because freezing can fail while a process is starting in the container. */
async function sendFreeze(engine: Engine, container: string, paused: boolean): Promise<boolean> {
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
