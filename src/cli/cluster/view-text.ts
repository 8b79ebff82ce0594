/** Views, acceptors and state transfer in words. */
import { count } from '../../base/figures.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';

const BAR = 24;

/** A view, with the names of its nodes. */
export interface View {
  readonly epoch: number;
  readonly members: readonly NodeName[];
  /** Members that are still copying the data. */
  readonly copying: readonly NodeName[];
}

export function viewOf({ epoch, members, copying = [] }: NodeStatus): View {
  return { epoch, members: members.map(({ id }) => nodeName(id)), copying: copying.map(nodeName) };
}

/** `view 6 {n1 n2 n3 | copying n4}`. */
export function viewText({ epoch, members, copying }: View): string {
  const full = members.filter((node) => !copying.includes(node));
  const rest = copying.length === 0 ? '' : ` | copying ${copying.toSorted(byNumber).join(' ')}`;
  return `view ${epoch} {${full.toSorted(byNumber).join(' ')}${rest}}`;
}

function byNumber(a: NodeName, b: NodeName): number {
  return Number(a.slice(1)) - Number(b.slice(1));
}

/** How far a node has copied the data: a bar, percent, keys. Empty: it copies nothing. */
export function transferText({ transfer }: Pick<NodeStatus, 'transfer'>): string {
  if (transfer === undefined || transfer.of === 0) return '';
  const share = Math.min(1, transfer.keys / transfer.of);
  const filled = Math.round(share * BAR);
  const bar = `${'█'.repeat(filled)}${'░'.repeat(BAR - filled)}`;
  return `${bar} ${Math.floor(share * 100)} %  ${count(transfer.keys)} of ${count(transfer.of)} keys`;
}

/** The status with the highest epoch. */
export function latest(said: readonly (NodeStatus | undefined)[]): NodeStatus | undefined {
  return said.reduce((a, b) => (b !== undefined && b.epoch > (a?.epoch ?? 0) ? b : a), undefined);
}

/** How many of the acceptors must agree to a new view. */
export function majorityOf(acceptors: readonly unknown[]): number {
  return Math.floor(acceptors.length / 2) + 1;
}

/** Says how many acceptors are left when some are gone for good, and how many of them may be down. */
export function acceptorsText(founders: readonly NodeName[], gone: readonly NodeName[]): string {
  const left = founders.filter((node) => !gone.includes(node));
  const spare = left.length - majorityOf(founders);
  const may =
    spare === 0 ? 'all of them have to be up for it' : `${spare} of them may be down at a time`;
  return `views are decided by the nodes of the start, of which ${left.length} of ${founders.length} are left (${left.join(' ')}): ${may}`;
}
