/**
 * Aims a schedule at a cluster whose nodes have different roles, such as databases, coordinators and proxies. Each
 * fault picks one group, so that words such as "majority" count within it.
 */
import { nodeName } from '../base/node-name.ts';
import type { NodeName } from '../base/operation.ts';
import type { Random } from '../base/random.ts';
import { cut } from './draw.ts';
import type { Fault, Injection } from './fault.ts';
import { getSelector } from './kinds.ts';

export interface NodeGroups {
  /** The nodes that faults may affect, by role. */
  readonly groups: readonly (readonly NodeName[])[];
  /** The nodes that faults are aimed at. The others only lose their links to a node that a partition isolates. */
  readonly aimed: readonly NodeName[];
  /** The nodes that are never faulted and keep all their links. */
  readonly spared: readonly NodeName[];
  /** The reasons why nodes are spared although the user did not ask for it. */
  readonly reasons?: Readonly<Record<NodeName, SpareReason>>;
  /** The nodes that presumably store what the clients write, if that is known. */
  readonly data?: readonly NodeName[];
  /** For a test file, the services of the application itself, as opposed to its dependencies. */
  readonly application?: readonly NodeName[];
  /** For a test file, the dependencies that keep their data across a graceful restart. */
  readonly persistent?: readonly NodeName[];
  /** For a test file, the dependencies that were seen to be reached through the relay. One that hermes did not start has its address here. */
  readonly relayed?: readonly string[];
  /** For a test file, whether the application was seen to take no lease that a pause could outlast. */
  readonly hasNoLeases?: boolean;
  /** This is present if the nodes are processes of this machine. They start in the order of `ports`. */
  readonly processes?: {
    /** The port of each process, or null if hermes chooses it. */
    readonly ports: readonly (readonly [NodeName, number | null])[];
  };
  /** For a test suite, the words of each service's label that excludes it from faults. */
  readonly exclusions?: Readonly<Record<NodeName, readonly string[]>>;
  /** This is present if the nodes are pods. */
  readonly kubernetes?: {
    /** Whether the pods were already running, so that they and their data outlive the run. */
    readonly existing: boolean;
    /** Whether the user has named the namespace, so that only one run at a time can have it. */
    readonly hasFixedNamespace?: boolean;
    /** The nodes whose data disappears with their pod. */
    readonly volatile: readonly NodeName[];
    /** The nodes whose data disappears even when their container restarts. */
    readonly withoutVolume: readonly NodeName[];
  };
}

export type SpareReason = 'proxy' | 'set-up' | 'bystander';

/** The partitions that separate a smaller side from the rest. */
const SPLITS: ReadonlySet<string> = new Set(['halves', 'one', 'majority']);

/** The shapes that mean nothing in a group of one. */
const NEEDS_SEVERAL: ReadonlySet<string> = new Set(['minority', 'majority', 'rolling', 'restart']);

/** Returns all nodes, including the spared ones. */
export function listNodes({ groups, spared }: NodeGroups): NodeName[] {
  return [...groups.flat(), ...spared];
}

/** Returns the aimed nodes that store data, or all aimed nodes if none is known to. */
export function listDataNodes({ aimed, data }: NodeGroups): readonly NodeName[] {
  const nodes = aimed.filter((node) => data?.includes(node));
  return nodes.length > 0 ? nodes : aimed;
}

/** Returns the nodes that a partition separates from all others. */
export function listIsolated({ kind, shape, nodes }: Injection): readonly NodeName[] {
  const isolates = kind === 'partition' && (SPLITS.has(shape) || shape === 'leader');
  return isolates && nodes !== 'leader' ? nodes : [];
}

export function formatGroups(groups: NodeGroups['groups']): string {
  return groups.map((group) => `{${group.join(' ')}}`).join(' ');
}

/** Returns stand-ins for the largest group, on which the schedule is drawn before `aimAtGroups`. */
export function placeholderNodes(layout: NodeGroups): NodeName[] {
  const sizes = listAimedGroups(layout).map((group) => group.length);
  // A node that is alone in its group can still be separated from the other groups.
  const minimum = Math.min(2, layout.groups.flat().length);
  const length = sizes.length === 0 ? 0 : Math.max(minimum, ...sizes);
  return Array.from({ length }, (_, id) => nodeName(id));
}

/**
 * Moves each fault to a group whose size suits its shape. The group with the fewest faults per node goes first, so that
 * a short run reaches as many groups as it can, beginning with those that hold the data and those that clients connect to.
 */
export function aimAtGroups(
  random: Random,
  faults: readonly Fault[],
  layout: NodeGroups,
  endpoints: readonly NodeName[],
): Fault[] {
  const groups = listAimedGroups(layout);
  // The clients have no connections to reset in the other groups.
  const fronts = groups.filter((group) =>
    group.some((node) => (layout.application ?? endpoints).includes(node)),
  );
  const counts = new Map(groups.map((group) => [group, 0]));
  const rank = (group: NodeName[]): number =>
    (counts.get(group) ?? 0) / group.length -
    (group.some((node) => layout.data?.includes(node)) ? 0.02 : 0) -
    (group.some((node) => endpoints.includes(node)) ? 0.01 : 0);
  return faults.map((fault, i) => {
    // The leader and its group are known only when the fault starts.
    if (fault.nodes === 'leader') return fault;
    const source = random.split(`${fault.kind} ${i + 1}`);
    const candidates = fault.shape === 'clients' && fronts.length > 0 ? fronts : groups;
    const order = source.shuffle(candidates).toSorted((a, b) => rank(a) - rank(b));
    const moves = order.map((group) => moveFault(source, fault, group, layout));
    const index = Math.max(
      0,
      moves.findIndex((moved) => moved !== undefined),
    );
    const group = order[index] as NodeName[];
    counts.set(group, (counts.get(group) ?? 0) + 1);
    return moves[index] ?? aimAtOneNode(fault, source.pick(group), layout);
  });
}

/** Returns the aimed nodes of the groups that no fault is aimed at. */
export function listUnfaulted(
  faults: readonly Pick<Fault, 'nodes' | 'links'>[],
  layout: NodeGroups,
): NodeName[] {
  const faulted = new Set(
    faults.flatMap(({ nodes, links }) => {
      if (nodes === 'leader') return layout.data ?? layout.aimed;
      return nodes.length > 0 ? nodes : links.map(([from]) => from);
    }),
  );
  return listAimedGroups(layout)
    .filter((group) => !group.some((node) => faulted.has(node)))
    .flat();
}

export function listAimedGroups({ groups, aimed }: NodeGroups): NodeName[][] {
  return groups
    .map((group) => group.filter((node) => aimed.includes(node)))
    .filter((group) => group.length > 0);
}

/** Returns undefined if the shape does not suit a group of this size. */
function moveFault(
  random: Random,
  fault: Fault,
  group: readonly NodeName[],
  layout: NodeGroups,
): Fault | undefined {
  const others = layout.groups.flat().filter((node) => !group.includes(node));
  const isPartition = fault.kind === 'partition';
  const isSplit = isPartition && SPLITS.has(fault.shape);
  // Two nodes with the same role, such as standbys, often exchange no traffic.
  if (isPartition && !isSplit && group.length < 3 && others.length > 0) return undefined;
  const selection = getSelector(fault, true)?.(random, group);
  if (selection === undefined || selection.nodes === 'leader') {
    const suitsOneNode =
      group.length === 1 && !NEEDS_SEVERAL.has(fault.shape) && fault.kind !== 'corrupt';
    return suitsOneNode ? aimAtOneNode(fault, group[0] as NodeName, layout) : undefined;
  }
  const { nodes, params } = selection;
  const senders = nodes.length > 0 ? nodes : [...new Set(selection.links.map(([from]) => from))];
  const reachesOthers = isSplit || (!isPartition && selection.links.length > 0);
  const links = [...selection.links, ...(reachesOthers ? cut(senders, others) : [])];
  const scope = isPartition && fault.shape === 'restart' && { inGroup: 1 };
  return { ...fault, nodes, links, params: { ...fault.params, ...params, ...scope } };
}

/** Aims a fault at a single node, and at all its links if it affects links. */
export function aimAtOneNode(
  fault: Fault,
  node: NodeName,
  { groups }: Pick<NodeGroups, 'groups'>,
): Fault {
  if (fault.links.length === 0) return { ...fault, shape: 'one', nodes: [node] };
  const links = cut(
    [node],
    groups.flat().filter((other) => other !== node),
  );
  return { ...fault, ...(fault.kind === 'partition' && { shape: 'one' }), nodes: [node], links };
}
