/** Another program answers at a node's address: the node's own program is gone, and its address was given away. */
import type { NodeName } from '../base/operation.ts';

/** Thrown by a target's `connect`, `status` and the like. No operation was sent to the other program. */
export class WrongNode extends Error {
  readonly node: NodeName;

  /** `found`: what answers there, in words. */
  constructor(node: NodeName, found: string) {
    super(`the address of ${node} leads to ${found}`);
    this.node = node;
  }
}
