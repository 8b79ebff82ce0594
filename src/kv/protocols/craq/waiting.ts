/** Runs the tasks that were waiting for a key to become clean, at the end of the step that made it clean. */
import type { Key } from '../../../base/operation.ts';
import { answerRead, nameVersion } from './reads.ts';
import { type Core, type Waiter, cleanOf } from './state.ts';
import { tell } from './updates.ts';
import { compareVersions } from './version.ts';

export function serveWaiting(s: Core): void {
  for (let key = s.woken.pop(); key !== undefined; key = s.woken.pop()) {
    const waiting = s.waiting.get(key) ?? [];
    const { version } = cleanOf(s, key);
    const isOver = ({ upTo }: Waiter): boolean => compareVersions(upTo, version) <= 0;
    const rest = waiting.filter((waiter) => !isOver(waiter));
    if (rest.length === 0) s.waiting.delete(key);
    else s.waiting.set(key, rest);
    for (const waiter of waiting.filter(isOver)) carryOut(s, key, waiter);
  }
}

function carryOut(s: Core, key: Key, { task }: Waiter): void {
  if (task.kind === 'tell') tell(s, task.by, task.result);
  else if (task.kind === 'ask') nameVersion(s, task.from, task.id, key);
  else answerRead(s, task.id, cleanOf(s, key));
}
