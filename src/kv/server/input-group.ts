/** The inputs that the host applies together. */
import { KeyView } from '../../base/key-view.ts';
import type { Input } from '../protocols/machine.ts';

/** An input that is waiting for the state machine. A request's deadline is set only when it is dequeued. */
export type QueuedInput = Input<unknown, unknown> & { deadlineUs?: number };

/** A group is large enough to overlap the cache misses of its lookups, and small enough to stay in the cache. */
export const GROUP_SIZE = 32;

/** Returns the keys that the inputs refer to in place. */
export function listKeys(inputs: readonly QueuedInput[]): KeyView[] {
  const keys: KeyView[] = [];
  for (const input of inputs) {
    let key: unknown;
    if (input.kind === 'request') key = input.command.key;
    else if (input.kind === 'message') key = (input.message as { readonly key?: unknown }).key;
    if (key instanceof KeyView) keys.push(key);
  }
  return keys;
}
