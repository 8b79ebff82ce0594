/** The two invariants of the commit protocol, which are checked against the recent commits of each key. */
import type { Key, NodeId } from '../../../../base/operation.ts';
import { canonicalText } from '../../../codec/canonical.ts';
import { plainGhost } from '../../ghosts.ts';
import type { Ghost } from '../../machine.ts';
import { areUnordered } from './acceptor.ts';
import { type Decision, type InstanceId, formatId } from './instance.ts';
import { formatDecision } from './messages.ts';

/** The detail of a `commit` event. */
export interface CommitDetail {
  readonly id: InstanceId;
  readonly value: Decision;
  /** Whether only the owner knows of the commit, which it forgets if it crashes before the record is durable. */
  readonly isFast: boolean;
}

export interface CoreGhost {
  readonly commits: Map<Key, Map<string, CommitDetail>>;
  agreement: string | null;
  visibility: string | null;
}

/** The number of commits per key that are remembered. */
const HISTORY = 128;

export const CORE_GHOST: Ghost<CoreGhost> = plainGhost<CoreGhost>(
  () => ({ commits: new Map(), agreement: null, visibility: null }),
  (ghost, node, { type, key, detail }) => {
    if (type === 'commit') addCommit(ghost, key!, detail as CommitDetail);
    else if (type === 'restore') forgetFastCommits(ghost, node);
  },
);

function addCommit(ghost: CoreGhost, key: Key, commit: CommitDetail): void {
  const commits = ghost.commits.getOrInsertComputed(key, () => new Map<string, CommitDetail>());
  const { id, value } = commit;
  const name = formatId(id);
  const earlier = commits.get(name);
  commits.set(name, commit);
  if (earlier !== undefined) {
    if (earlier.value !== value && canonicalText(earlier.value) !== canonicalText(value))
      ghost.agreement ??= `${key} ${name} committed both as ${formatDecision(earlier.value)} and as ${formatDecision(value)}`;
    return;
  }
  for (const other of commits.values())
    if (areUnordered(id, value, other.id, other.value))
      ghost.visibility ??= `${key} ${formatId(other.id)} and ${name} conflict, but neither depends on the other`;
  if (commits.size > HISTORY) commits.delete(commits.keys().next().value!);
}

/** The restarted node reports the commits that it has persisted again. */
function forgetFastCommits({ commits }: CoreGhost, node: NodeId): void {
  for (const ofKey of commits.values())
    for (const [name, { id, isFast }] of ofKey) if (isFast && id.owner === node) ofKey.delete(name);
}

export const CORE_INVARIANTS = {
  agreement: ({ ghost }: { ghost: CoreGhost }): string | undefined => ghost.agreement ?? undefined,
  visibility: ({ ghost }: { ghost: CoreGhost }): string | undefined =>
    ghost.visibility ?? undefined,
};

export const CORE_EXPLANATIONS: Readonly<Record<string, string>> = {
  agreement: 'one instance committed with two different values',
  visibility:
    'two conflicting commands do not depend on each other, so replicas may execute them in different orders',
};
