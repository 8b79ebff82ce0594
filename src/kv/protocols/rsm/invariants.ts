/** What must hold of every log that a leader orders, and what has to be remembered for it. */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import { ghostOf } from '../ghosts.ts';
import type { Invariant, GlobalState } from '../machine.ts';
import { type Commits, type Logged, type NameOf, byTerm } from './log.ts';

export interface LogGhost {
  /** Who led a term. */
  readonly leaders: Map<number, NodeId>;
  /** By index − 1: the name of the entry that was carried out there. The first node says it for all. */
  readonly names: (number | string)[];
  /** The term in which the last of them was known to be committed. */
  knownIn: number;
  twoLeaders: string | null;
  twoEntries: string | null;
}

/** The ghost lives on the events `leads`, whose detail is a term, and `commits`. */
export const LOG_GHOST = ghostOf<LogGhost>(
  () => ({ leaders: new Map(), names: [], knownIn: 0, twoLeaders: null, twoEntries: null }),
  (g, node, { type, detail }) => {
    if (type === 'leads') onLeads(g, node, detail as number);
    else if (type === 'commits') onCommits(g, node, detail as Commits);
  },
);

function onLeads(g: LogGhost, node: NodeId, term: number): void {
  const before = g.leaders.get(term);
  if (before !== undefined && before !== node)
    g.twoLeaders ??= `${nodeName(before)} and ${nodeName(node)} both led term ${term}`;
  g.leaders.set(term, node);
}

function onCommits(g: LogGhost, node: NodeId, { after, names, in: knownIn }: Commits): void {
  for (const [i, name] of names.entries()) {
    const known = g.names[after + i];
    if (known === undefined) {
      g.names[after + i] = name;
      g.knownIn = knownIn;
    } else if (known !== name)
      g.twoEntries ??= `${nodeName(node)} carried out another entry ${after + i + 1} than others: ${name}, not ${known}`;
  }
}

/** What the invariants ask of a node beside its log. */
export interface LogRules<S extends Logged> {
  /** The term that it leads, and may change the log in; undefined: it does not lead. */
  leads(s: S): number | undefined;
  /** Do these nodes make a majority for what stands at `index`, as `s` sees it? */
  isMajority(s: S, has: (id: NodeId) => boolean, index: number): boolean;
  /** As in the event `commits`; absent: by term. */
  readonly nameOf?: NameOf;
  /** Absent: as far as `written` says. */
  isOnDisk?(s: S, index: number): boolean;
}

type LogWorld<S> = GlobalState<S, unknown, LogGhost>;

export function logInvariants<S extends Logged>(
  rules: LogRules<S>,
): Readonly<Record<string, Invariant<S, unknown, LogGhost>>> {
  return {
    'one-leader': ({ ghost }) => ghost.twoLeaders ?? undefined,
    'same-entries': ({ ghost }) => ghost.twoEntries ?? undefined,
    'leader-has-all': (world) => leaderHasAll(world, rules),
    'majority-holds': (world) => majorityHolds(world, rules),
  };
}

/** What they mean for people. */
export const LOG_MEANINGS: Readonly<Record<string, string>> = {
  'one-leader': 'two nodes lead at the same time, and each may promise clients something else',
  'same-entries': 'two nodes carried out different updates in the same place',
  'leader-has-all': 'a leader lacks an update that clients were told is done',
  'majority-holds': 'an update is done that fewer than a majority have on disk',
};

/** Whoever leads a later term has everything that was committed before. */
function leaderHasAll<S extends Logged>(
  { nodes, ghost }: LogWorld<S>,
  { leads, nameOf }: LogRules<S>,
): string | undefined {
  const index = ghost.names.length;
  for (const s of nodes) {
    const term = leads(s);
    if (term !== undefined && term >= ghost.knownIn && !holds(s, index, ghost, nameOf))
      return `${nodeName(s.config.self)} leads term ${term} without entry ${index}, which is committed`;
  }
  return undefined;
}

/** What is committed, a majority has on disk. */
function majorityHolds<S extends Logged>(
  { nodes, ghost }: LogWorld<S>,
  { isMajority, nameOf, isOnDisk = isWritten }: LogRules<S>,
): string | undefined {
  const index = ghost.names.length;
  if (index === 0) return undefined;
  const lacking = nodes.filter((s) => !isOnDisk(s, index) || !holds(s, index, ghost, nameOf));
  const ids = new Set(lacking.map((s) => s.config.self));
  // Those that are down are not looked at: they may hold it.
  const isHeld = ids.size === 0 || nodes.some((s) => isMajority(s, (id) => !ids.has(id), index));
  return isHeld
    ? undefined
    : `entry ${index} is committed, and ${[...ids].map(nodeName).join(', ')} lack it`;
}

function isWritten({ written }: Logged, index: number): boolean {
  return written >= index;
}

function holds(s: Logged, index: number, { names }: LogGhost, nameOf: NameOf = byTerm): boolean {
  const entry = s.entries[index - s.base.index - 1];
  return index <= s.base.index || (entry !== undefined && nameOf(entry) === names[index - 1]);
}
