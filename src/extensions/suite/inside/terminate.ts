/**
 * The entry point of the container that joins a service's PID namespace and terminates the commands whose ids are its
 * arguments. They get a moment to release what they hold, because an abandoned session may block the ending.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { COMMAND_VARIABLE } from '../suite-files.ts';

/** Many programs clean up after only one of the first two signals. */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGKILL'] as const;
const GRACE_MS = 2000;
const POLL_MS = 50;

const marks = process.argv.slice(2).map((id) => `${COMMAND_VARIABLE}=${id}`);

function readProcessFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    // The process has exited.
    return '';
  }
}

/** A process that has cleared its environment is recognized by its ancestors. */
function isMarked(pid: string): boolean {
  const variables = readProcessFile(pid, 'environ').split('\0');
  if (marks.some((mark) => variables.includes(mark))) return true;
  const [, parent] = /^PPid:\s*([1-9]\d*)/m.exec(readProcessFile(pid, 'status')) ?? [];
  return parent !== undefined && isMarked(parent);
}

function listProcesses(): string[] {
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name) && isMarked(name));
}

function signalAll(signal: NodeJS.Signals): void {
  for (const pid of listProcesses())
    try {
      process.kill(Number(pid), signal);
    } catch {
      // The process has exited.
    }
}

for (const signal of SIGNALS) {
  signalAll(signal);
  for (let ms = 0; ms < GRACE_MS && listProcesses().length > 0; ms += POLL_MS) await sleep(POLL_MS);
}
