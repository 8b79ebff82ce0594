/** Defines the micro-operations of the kafka workload, and extracts the messages and offsets from their results. */
import type { TestEvent } from '../history.ts';

/** The offsets and messages that a poll returns for one key. */
export type Entries = readonly (readonly [offset: number, message: unknown])[];
/** A `poll` or `send` micro-operation, in an invocation or a completion. */
export type LogStep =
  | readonly ['poll', Readonly<Record<string, Entries>>?]
  | readonly ['send', key: string, message: unknown];

/** Returns the highest offset of each key that an operation sent or polled. */
export function highestOffsets({ value }: Pick<TestEvent, 'value'>): [string, number][] {
  return (value as readonly LogStep[]).flatMap((step): [string, number][] => {
    if (step[0] === 'send') {
      const [offset] = Array.isArray(step[2]) ? (step[2] as [number]) : [];
      return typeof offset === 'number' ? [[step[1], offset]] : [];
    }
    return Object.entries(step[1] ?? {}).flatMap(([key, entries]): [string, number][] =>
      (entries ?? []).length === 0 ? [] : [[key, Math.max(...entries.map(([offset]) => offset))]],
    );
  });
}

/** Returns the entries of a poll, by key. */
export function polledEntries({ f, value }: Pick<TestEvent, 'f' | 'value'>): [string, Entries][] {
  if (f !== 'poll') return [];
  return (value as readonly LogStep[]).flatMap((step) =>
    step[0] === 'poll'
      ? Object.entries(step[1] ?? {}).map(([key, all]): [string, Entries] => [key, all ?? []])
      : [],
  );
}
