/** Draws the membership changes that precede the faults of a liveness test, so that members and acceptors differ. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';

/** A node that leaves keeps running, unless it `stops`. One that is replaced is killed. */
export type MemberChange =
  | { readonly shape: 'join' }
  | { readonly shape: 'leave'; readonly node: NodeName; readonly stops: boolean }
  | { readonly shape: 'replace'; readonly node: NodeName };

const MIN_MEMBERS = 3;
const MAX_MEMBERS = 7;

/** The nodes of a cluster after some changes. */
export interface Layout {
  readonly initial: readonly NodeName[];
  readonly members: readonly NodeName[];
  /** The members, and the nodes that have left but keep running. */
  readonly running: readonly NodeName[];
}

export function applyChanges(size: number, changes: readonly MemberChange[]): Layout {
  const initial = Array.from({ length: size }, (_, id) => nodeName(id));
  const members = new Set(initial);
  const running = new Set(initial);
  let count = size;
  for (const change of changes) {
    if (change.shape !== 'leave') {
      members.add(nodeName(count));
      running.add(nodeName(count++));
    }
    if (change.shape === 'join') continue;
    members.delete(change.node);
    if (change.shape === 'replace' || change.stops) running.delete(change.node);
  }
  return { initial, members: [...members], running: [...running] };
}

/** Draws up to four changes, which stop only a minority of the initial nodes, because those may be the acceptors. */
export function drawChanges(size: number, random: Random): MemberChange[] {
  // It takes two further members before a minority of them can be a majority of the initial nodes.
  const grows = random.chance(1, 2);
  const changes: MemberChange[] = grows ? [{ shape: 'join' }, { shape: 'join' }] : [];
  for (let left = grows ? random.below(3) : random.between(1, 4); left > 0; left--) {
    const { initial, members, running } = applyChanges(size, changes);
    const node = random.pick(members);
    const mayStop =
      !initial.includes(node) || initial.filter((n) => !running.includes(n)).length < size >> 1;
    const choices: MemberChange[] = [];
    if (members.length < MAX_MEMBERS) choices.push({ shape: 'join' });
    if (members.length > MIN_MEMBERS)
      choices.push({ shape: 'leave', node, stops: mayStop && random.chance(1, 2) });
    if (mayStop) choices.push({ shape: 'replace', node });
    changes.push(random.pick(choices));
  }
  return changes;
}
