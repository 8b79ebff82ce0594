/** Trace annotations, which describe a protocol's events in the vocabulary that all traces share. */
import type { NodeEvent } from '../../base/trace-event.ts';

/** An annotation has no time or node, because the tracer adds them. */
export type Annotation = WithoutLocation<
  Extract<NodeEvent, { type: 'view' | 'lease' | 'role' | 'log' | 'note' }>
>;

type WithoutLocation<T> = T extends unknown ? Omit<T, 'at' | 'node'> : never;
