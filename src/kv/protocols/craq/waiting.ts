/** Runs the tasks that were waiting for a key to become clean, at the end of the step that made it clean. */
import type { Key } from '../../../base/operation.ts';
import { completeRead, sendVersion } from './reads.ts';
import { type Core, type Waiter, cleanVersion } from './state.ts';
import { sendResult } from './updates.ts';
import { compareVersions } from './version.ts';

export function serveWaiting(s: Core): void {
  for (let key = s.woken.pop(); key !== undefined; key = s.woken.pop()) {
    const waiting = s.waiting.get(key) ?? [];
    const { version } = cleanVersion(s, key);
    const isReady = ({ upTo }: Waiter): boolean => compareVersions(upTo, version) <= 0;
    const rest = waiting.filter((waiter) => !isReady(waiter));
    if (rest.length === 0) s.waiting.delete(key);
    else s.waiting.set(key, rest);
    for (const waiter of waiting.filter(isReady)) runTask(s, key, waiter);
  }
}

function runTask(s: Core, key: Key, { task }: Waiter): void {
  if (task.kind === 'tell') sendResult(s, task.by, task.result);
  else if (task.kind === 'ask') sendVersion(s, task.from, task.id, key);
  else completeRead(s, task.id, cleanVersion(s, key));
}
