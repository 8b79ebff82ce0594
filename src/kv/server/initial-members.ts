/** Decides the initial members of a replica's cluster, and rejects flags that contradict its data directory. */
import { nodeName, nodeNumber } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { MemberEvidence } from '../protocols/protocol.ts';
import type { HostOptions } from './host-options.ts';

export type MemberFlags = Pick<
  HostOptions,
  'protocol' | 'self' | 'peers' | 'acceptors' | 'dataDir'
>;

/** Returns this node and its peers. */
export function listConfiguredNodes({ self, peers }: MemberFlags): NodeId[] {
  return [self.id, ...peers.keys()].toSorted((a, b) => a - b);
}

/** Returns the initial members according to the flags. */
export function listFlaggedMembers(flags: MemberFlags): readonly NodeId[] {
  return getExplicitMembers(flags) ?? listConfiguredNodes(flags);
}

/** Without `--acceptors`, the peers may include nodes that joined later, unless the membership is static. */
function getExplicitMembers(flags: MemberFlags): readonly NodeId[] | undefined {
  return flags.protocol.members === undefined ? listConfiguredNodes(flags) : flags.acceptors;
}

/**
 * Throws a `UserError` if the flags contradict the initial members. An initial member needs no address once it has
 * been removed, and `--acceptors` asserts that for a replica that has missed the removal.
 */
export function checkFlags(
  flags: MemberFlags,
  initial: readonly NodeId[],
  current: readonly NodeId[] = initial,
): void {
  const explicit = getExplicitMembers(flags);
  const given = listFlaggedMembers(flags);
  const required = explicit === undefined ? initial.filter((id) => current.includes(id)) : initial;
  const missing = required.filter((id) => !given.includes(id));
  // A node that joins later has a higher id than all initial members.
  const claimed = explicit ?? given.filter((id) => id < Math.max(...initial));
  const surplus = claimed.filter((id) => !initial.includes(id));
  if (missing.length + surplus.length === 0) return;
  const flag = explicit !== undefined && explicit === flags.acceptors ? '--acceptors' : '--peers';
  const differences = [
    ...(missing.length > 0 ? [`omits ${formatNodes(missing)}`] : []),
    ...(surplus.length > 0 ? [`adds ${formatNodes(surplus)}`] : []),
  ];
  throw new UserError(
    `${flags.dataDir} belongs to a cluster whose initial members are ${formatNodes(initial)}, but ${flag} ${differences.join(' and ')}`,
    `${suggestFlags(flags, initial, flag)} If its first start had the wrong flags, use an empty directory.`,
  );
}

function suggestFlags(flags: MemberFlags, initial: readonly NodeId[], flag: string): string {
  const toNumber = (id: NodeId): number => nodeNumber(nodeName(id));
  const acceptors = `--acceptors ${initial.map(toNumber).join(',')}`;
  if (flag === '--acceptors') return `Pass ${acceptors}, even after the membership has changed.`;
  const peers = initial.filter((id) => id !== flags.self.id);
  const addresses = peers.map((id) => `${toNumber(id)}=HOST:PORT`).join(',');
  const fix = peers.length === 0 ? 'Omit --peers' : `Pass --peers ${addresses}`;
  return flags.protocol.members === undefined
    ? `${fix}, because ${flags.protocol.name} does not support membership changes.`
    : `${fix}, or add ${acceptors} if the membership has changed since.`;
}

/** The initial members that a directory assumes if it has data but does not record them. */
export interface Assumption {
  /** The members to present to the peers. They are undefined if the flags reveal nothing about them. */
  readonly members: readonly NodeId[] | undefined;
  /** Whether they can be stored without a peer's confirmation. */
  readonly isCertain: boolean;
}

/** Throws a `UserError` if the flags would let a member of a larger cluster form a majority by itself. */
export function assumeInitialMembers(flags: MemberFlags, evidence: MemberEvidence): Assumption {
  if (evidence.initial !== undefined) return { members: evidence.initial, isCertain: true };
  // The log then determines the quorums, and the flags may name any later members.
  if (evidence.current !== undefined) return { members: undefined, isCertain: false };
  const members = listFlaggedMembers(flags);
  const isAlone = members.every((id) => id === flags.self.id);
  if (isAlone && evidence.hasPeers === true)
    throw createNotAloneError(flags, 'its data shows', false);
  const isAsserted = flags.acceptors !== undefined;
  // Only nodes with higher ids dial, so the others could not object. A replica that is alone is hardly ever one of them.
  if (isAlone && !isAsserted && flags.self.id > 0)
    throw createNotAloneError(flags, 'its id suggests');
  return { members, isCertain: isAlone && isAsserted };
}

/**
 * @param witness The start of a clause, such as `its data shows`.
 * @param mayBeWrong Whether `--acceptors` can overrule the witness.
 */
export function createNotAloneError(
  { self, dataDir }: MemberFlags,
  witness: string,
  mayBeWrong = true,
): UserError {
  const alternative = `If it has always been alone, pass --acceptors ${self.id + 1}.`;
  return new UserError(
    `${nodeName(self.id)} was started as the only member, but ${witness} that ${dataDir} belongs to a cluster of several replicas`,
    `Pass the --peers and --acceptors of its first start.${mayBeWrong ? ` ${alternative}` : ''}`,
  );
}

function formatNodes(ids: readonly NodeId[]): string {
  return ids.map(nodeName).join(' ');
}
