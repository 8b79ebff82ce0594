/** Bounds the messages that carry several entries or keys, because a link drops a message that is too large. */
import type { Command } from '../../base/operation.ts';
import type { Config } from './machine.ts';

/** The option `batchBytes`. */
export const BATCH_BYTES = {
  default: 256 * 1024,
  about: 'maximum size of a message with several entries or keys; 0 disables the limit',
} as const;

/** The approximate size of the fields that accompany each command or key. */
export const ITEM_OVERHEAD_BYTES = 16;

export function getBatchBytes({ options }: Pick<Config, 'options'>): number {
  return Number(options['batchBytes'] ?? BATCH_BYTES.default) || Infinity;
}

/** Returns the longest prefix that fits into `maxBytes`. It includes the first item even if that is larger. */
export function takeBatch<T>(
  items: readonly T[],
  maxBytes: number,
  getCommand: (item: T) => Command | undefined,
): readonly T[] {
  if (items.length <= 1) return items;
  let bytes = 0;
  for (let i = 0; i < items.length; i++) {
    bytes += ITEM_OVERHEAD_BYTES + countBytes(getCommand(items[i] as T));
    if (bytes > maxBytes && i > 0) return items.slice(0, i);
  }
  return items;
}

export function countBytes(command: Command | undefined): number {
  if (command === undefined) return 0;
  const expectedBytes = command.f === 'cas' ? (command.expected?.length ?? 0) : 0;
  return command.key.length + expectedBytes + ('value' in command ? command.value.length : 0);
}
