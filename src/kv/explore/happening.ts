/** The events of a step that matter to ghosts and to the judgement of clients' answers, in order. */
import type { Bytes, Key, NodeId, Result } from '../../base/operation.ts';
import type { ProtocolEvent } from '../protocols/machine.ts';

export type Happening =
  | { readonly what: 'event'; readonly node: NodeId; readonly event: ProtocolEvent }
  /** A client sends a request. */
  | { readonly what: 'invoked'; readonly id: number }
  /** The request is answered. */
  | { readonly what: 'told'; readonly id: number; readonly result: Result }
  /** The key was read, which took no time. */
  | { readonly what: 'read'; readonly key: Key; readonly value: Bytes | null };
