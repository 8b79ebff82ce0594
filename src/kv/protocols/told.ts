/** What a protocol adds to a trace: an event of its machine in the words that all traces share. */
import type { NodeEvent } from '../../base/trace-event.ts';

/** Without time and place, which the tracer knows. */
export type Told = WithoutPlace<
  Extract<NodeEvent, { type: 'view' | 'lease' | 'role' | 'log' | 'note' }>
>;

type WithoutPlace<T> = T extends unknown ? Omit<T, 'at' | 'node'> : never;
