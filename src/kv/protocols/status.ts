/** What a machine says of itself, and the document that everybody else reads. */
import type { NodeStatus } from '../../base/operation.ts';

/**
 * As a machine gives it. Whoever has no views and no leases leaves `epoch` and `leaseLeftUs` out; what only
 * this protocol has goes into `facts`.
 */
export type MachineStatus = Omit<NodeStatus, 'epoch' | 'leaseLeftUs'> &
  Partial<Pick<NodeStatus, 'epoch' | 'leaseLeftUs'>>;

/** As everybody reads it: epoch 0 stands for "no views", a lease of null for "needs none". */
export function nodeStatus(status: MachineStatus): NodeStatus {
  return { ...status, epoch: status.epoch ?? 0, leaseLeftUs: status.leaseLeftUs ?? null };
}

type Telling = Pick<NodeStatus, 'role' | 'leader' | 'facts'>;

/**
 * What only its protocol has to tell, in words: `leader, term 3, commit 120`. Empty: nothing.
 * @param width characters at most: what does not fit is left out, the last first
 */
export function factsText({ role, leader, facts = {} }: Telling, width = Infinity): string {
  const words = Object.entries(facts).map(([name, value]) => `${name} ${value}`);
  // Where nobody leads, or a fact says it already, the role is no news.
  const isNews = leader !== undefined && !Object.values(facts).includes(role);
  const told = isNews ? [role, ...words] : words;
  while (told.length > 1 && told.join(', ').length > width) told.pop();
  return told.join(', ').slice(0, width);
}
