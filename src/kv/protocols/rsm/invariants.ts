/** The invariants of leader-based logs, and the ghost state that they need. */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { plainGhost } from '../ghosts.ts';
import type { Invariant, GlobalState } from '../machine.ts';
import { type Commits, type ReplicatedLog, type EntryIdentifier, byTerm } from './log.ts';

export interface LogGhost {
  /** The leader of each term. */
  readonly leaders: Map<number, NodeId>;
  /** The identity of the entry applied at each index (offset by one), as reported by the first node to apply it. */
  readonly names: (number | string)[];
  /** The term in which the last applied entry was first known to be committed. */
  knownIn: number;
  twoLeaders: string | null;
  twoEntries: string | null;
}

/**
 * The history variables (ghost state) of a replicated log. They are built from `leads` events, which report a new
 * leader's term, and from `commits` events.
 */
export const LOG_GHOST = plainGhost<LogGhost>(
  () => ({ leaders: new Map(), names: [], knownIn: 0, twoLeaders: null, twoEntries: null }),
  (g, node, { type, detail }) => {
    if (type === 'leads') onLeads(g, node, detail as number);
    else if (type === 'commits') onCommits(g, node, detail as Commits);
  },
);

function onLeads(g: LogGhost, node: NodeId, term: number): void {
  const previousLeader = g.leaders.get(term);
  if (previousLeader !== undefined && previousLeader !== node)
    g.twoLeaders ??= `${nodeName(previousLeader)} and ${nodeName(node)} were both leaders in term ${term}`;
  g.leaders.set(term, node);
}

function onCommits(g: LogGhost, node: NodeId, { after, names, in: knownIn }: Commits): void {
  for (const [i, name] of names.entries()) {
    const firstApplied = g.names[after + i];
    if (firstApplied === undefined) {
      g.names[after + i] = name;
      g.knownIn = knownIn;
    } else if (firstApplied !== name)
      g.twoEntries ??= `${nodeName(node)} applied a different entry at index ${after + i + 1}: ${name} instead of ${firstApplied}`;
  }
}

/** The protocol-specific queries that the invariants need. */
export interface LogRules<S extends ReplicatedLog> {
  /** Returns the term in which the node is an active leader, or undefined if it is not one. */
  leads(s: S): number | undefined;
  /**
   * Returns whether the nodes that satisfy `has` form a majority for the entry at `index`, according to node state `s`.
   */
  isMajority(s: S, has: (id: NodeId) => boolean, index: number): boolean;
  /** Returns the value that identifies an entry in `commits` events. The default is the entry's term. */
  readonly nameOf?: EntryIdentifier;
  /** Returns whether the entry at `index` is durable on the node. By default, all entries up to `s.written` are. */
  isOnDisk?(s: S, index: number): boolean;
  /** Returns the local time until which a leader serves reads without a quorum, if the protocol has such leases. */
  readonly leaseUntilUs?: (s: S) => number;
}

type LogWorld<S> = GlobalState<S, unknown, LogGhost>;

export function logInvariants<S extends ReplicatedLog>(
  rules: LogRules<S>,
): Readonly<Record<string, Invariant<S, unknown, LogGhost>>> {
  return {
    'one-leader': ({ ghost }) => ghost.twoLeaders ?? undefined,
    'same-entries': ({ ghost }) => ghost.twoEntries ?? undefined,
    'leader-has-all': (world) => checkLeaderCompleteness(world, rules),
    'majority-holds': (world) => checkMajorityHolds(world, rules),
    ...(rules.leaseUntilUs && { 'exclusive-lease': (world) => checkExclusiveLease(world, rules) }),
  };
}

/** A plain-language explanation of each invariant violation. */
export const LOG_EXPLANATIONS: Readonly<Record<string, string>> = {
  'one-leader': 'two nodes are leaders of the same term and may give clients conflicting results',
  'same-entries': 'two nodes applied different updates at the same log index',
  'leader-has-all': 'a leader is missing a committed update',
  'majority-holds': 'a committed update is durable on less than a majority',
  'exclusive-lease':
    'a replaced leader may still serve reads, which miss the updates of its successor',
};

/** Checks leader completeness: the leader of a later term has every committed entry. */
function checkLeaderCompleteness<S extends ReplicatedLog>(
  { nodes, ghost }: LogWorld<S>,
  { leads, nameOf }: LogRules<S>,
): string | undefined {
  const index = ghost.names.length;
  for (const s of nodes) {
    const term = leads(s);
    if (term !== undefined && term >= ghost.knownIn && !hasEntry(s, index, ghost, nameOf))
      return `${nodeName(s.config.self)} is the leader of term ${term} but lacks the committed entry ${index}`;
  }
  return undefined;
}

/** Checks that no leader is elected while the lease of an earlier one lasts, measured in true time. */
function checkExclusiveLease<S extends ReplicatedLog>(
  world: LogWorld<S>,
  { leads, leaseUntilUs }: LogRules<S>,
): string | undefined {
  for (const s of world.nodes) {
    const term = leads(s);
    const untilUs = leaseUntilUs?.(s) ?? 0;
    const { self } = s.config;
    if (term === undefined || untilUs === 0 || world.trueUs(self, untilUs) <= world.atUs) continue;
    for (const [later, successor] of world.ghost.leaders)
      if (later > term)
        return `${nodeName(self)} holds its lease of term ${term} although ${nodeName(successor)} was elected in term ${later}`;
  }
  return undefined;
}

/**
 * Checks that the last committed entry is durable on a majority. Nodes that are down are not inspected, so they are
 * assumed to have it.
 *
 * Only the leader that committed the entry is certain to know the configuration whose majority it counted, because that
 * configuration need not have reached any disk. Without that leader, the check requires only what safety needs: the
 * nodes that lack the entry must not form a quorum.
 */
function checkMajorityHolds<S extends ReplicatedLog>(
  { nodes, ghost }: LogWorld<S>,
  { leads, isMajority, nameOf, isOnDisk = isWritten }: LogRules<S>,
): string | undefined {
  const index = ghost.names.length;
  if (index === 0) return undefined;
  const missing = nodes
    .filter((s) => !isOnDisk(s, index) || !hasEntry(s, index, ghost, nameOf))
    .map((s) => s.config.self);
  if (missing.length === 0) return undefined;
  const committer = nodes.find((s) => leads(s) === ghost.knownIn);
  const holds =
    committer === undefined
      ? nodes.some((s) => !isMajority(s, (id) => missing.includes(id), index))
      : isMajority(committer, (id) => !missing.includes(id), index);
  return holds
    ? undefined
    : `entry ${index} is committed but missing at ${missing.map(nodeName).join(', ')}`;
}

/** While a node persists a received snapshot, `written` ignores its previous log, which may hold the entry. */
function isWritten({ written, base }: ReplicatedLog, index: number): boolean {
  return written >= index || written < base.index;
}

function hasEntry(
  s: ReplicatedLog,
  index: number,
  { names }: LogGhost,
  nameOf: EntryIdentifier = byTerm,
): boolean {
  const entry = s.entries[index - s.base.index - 1];
  return index <= s.base.index || (entry !== undefined && nameOf(entry) === names[index - 1]);
}
