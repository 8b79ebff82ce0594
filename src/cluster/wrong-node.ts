/** Defines the error for a node's address that has been taken over by another process. */
import type { NodeName } from '../base/operation.ts';

/**
 * Thrown by a target's `connect`, `status` and similar methods when a different server responds at the node's address.
 * No operation was sent to that server.
 */
export class WrongNode extends Error {
  readonly node: NodeName;

  /** @param found A description of the server that responded. */
  constructor(node: NodeName, found: string) {
    super(`the address of ${node} leads to ${found}`);
    this.node = node;
  }
}
