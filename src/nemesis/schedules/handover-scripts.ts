/**
 * Chooses the scripted handovers of a run. Consecutive majorities share one node, so all that a majority learns about
 * the previous one passes through that node. A specification says which node that is, and how much it gets to learn.
 */
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { minority } from '../draw.ts';
import type { HandoverScript } from '../fault.ts';

export interface HandoverSpec {
  /** The updates that the majority must acknowledge. The default is one. */
  readonly updates?: 'none' | 'many';
  /** If set, the node that was shared last time is shared again, so the majority before the previous one returns. */
  readonly swingsBack?: true;
  /** If set, the node that the next majority shares crashes after this many writes to its disk. */
  readonly crashesAfter?: number;
  /** If set, the nodes that are cut off are not paused, so that a deposed leader keeps accepting updates. */
  readonly keepsRunning?: true;
  /** If set, the nodes that are cut off get enough updates for a deposed leader to have the longest log. */
  readonly floods?: true;
  /** Whether the nodes that are cut off are asked to remove the others, or the majority to replace one of those nodes. */
  readonly changes?: 'shrink' | 'replace';
  /** If set, the shared node crashes as the handover starts. */
  readonly crashesShared?: true;
  /** The name of the sequence whose last handover this is. */
  readonly completes?: string;
}

/** The reasons why a run cannot follow certain scripts. */
export interface ScriptObstacles {
  readonly withholding?: string | undefined;
  readonly crash?: string | undefined;
}

/** The nodes of one handover. */
export interface Sides {
  readonly cutOff: readonly NodeName[];
  /** The node that belongs to the majorities before and after it. */
  readonly shared: NodeName;
  /** The node that its majority shares with the next one. */
  readonly nextShared: NodeName;
}

/** Each sequence starts with a complete handover, after which the shared node usually leads. */
const SEQUENCES: Readonly<Record<string, readonly HandoverSpec[]>> = {
  // The leader gets other followers, and is cut off at their first acknowledgement.
  'new followers': [{ updates: 'many' }, { swingsBack: true }],
  'crash during catch-up': [{ updates: 'many' }, { swingsBack: true, crashesAfter: 1 }],
  // Two leaders in turn get updates only after they are cut off, and then the first one returns.
  'leaders without updates': [
    { keepsRunning: true, floods: true },
    { updates: 'none' },
    { updates: 'none' },
    { swingsBack: true },
  ],
  // One node votes for two leaders in turn, but crashes before it has the data of either.
  'crash during elections': [{}, { crashesAfter: 0 }, { crashesAfter: 1 }, { swingsBack: true }],
};

/**
 * These handovers follow each other in this order, and each change stays in force until the last one ends. A majority of the
 * new members is then cut off from a majority of the old ones, in which only the shared node knows of the changes.
 */
const MEMBER_SEQUENCES: Readonly<Record<string, readonly HandoverSpec[]>> = {
  // The first handover keeps the leader and reconnects its predecessor, so that only one node can accept the requests.
  'removals by a deposed leader': [
    { swingsBack: true, keepsRunning: true },
    { changes: 'shrink', keepsRunning: true, floods: true },
  ],
  'replacement of a member': [{ changes: 'replace', keepsRunning: true }],
  'crash after a membership change': [{ crashesShared: true, keepsRunning: true }],
};
/** The leader of this sequence stays in the next majority, which saves the membership changes an election. */
const BEFORE_MEMBERS = 'new followers';

export const ROUND_HANDOVERS = Object.values(SEQUENCES).flat().length;

/** Returns whether the handover may end before the majority has taken over, or immediately afterwards. */
export function isBrief(spec: HandoverSpec): boolean {
  const { updates, swingsBack, crashesAfter } = spec;
  // Any requested change may commit, and leave the connected nodes without a quorum.
  if (hasChangedMembers(spec)) return true;
  return updates === 'none' || swingsBack === true || crashesAfter !== undefined;
}

export function listSequences(
  { withholding, crash }: ScriptObstacles,
  changesMembers: boolean,
): HandoverScript[] {
  const sequences = { ...SEQUENCES, ...(changesMembers && MEMBER_SEQUENCES) };
  return Object.entries(sequences).map(([name, specs]) => {
    const withholds = specs.some(({ updates }) => updates === 'none');
    const crashes = specs.some((spec) => spec.crashesAfter !== undefined || spec.crashesShared);
    return { name, ...given({ obstacle: withholds ? withholding : crashes ? crash : undefined }) };
  });
}

/** Returns the names of the possible sequences in a random order, without those that change the membership. */
export function drawRound(random: Random, sequences: readonly HandoverScript[]): string[] {
  return random.shuffle(listPossible(sequences, SEQUENCES));
}

/** Appends the possible membership changes to a round. */
export function addMemberChanges(
  names: readonly string[],
  sequences: readonly HandoverScript[],
): readonly string[] {
  const changes = listPossible(sequences, MEMBER_SEQUENCES);
  if (changes.length === 0) return names;
  return [...names.filter((name) => name !== BEFORE_MEMBERS), BEFORE_MEMBERS, ...changes];
}

/** Puts the possible membership changes before the other sequences of a round, so that a short time limit reaches them. */
export function startWithMemberChanges(
  names: readonly string[],
  sequences: readonly HandoverScript[],
): readonly string[] {
  const changes = listPossible(sequences, MEMBER_SEQUENCES);
  if (changes.length === 0) return names;
  return [BEFORE_MEMBERS, ...changes, ...names.filter((name) => name !== BEFORE_MEMBERS)];
}

export function listScriptedHandovers(names: readonly string[]): HandoverSpec[] {
  return names.flatMap((name) => {
    const specs = getScript(name);
    return specs.with(-1, { ...specs.at(-1), completes: name });
  });
}

/** Returns whether a membership change may be in force during the handover. */
export function hasChangedMembers(spec: HandoverSpec | undefined): boolean {
  return spec?.completes !== undefined && spec.completes in MEMBER_SEQUENCES;
}

function getScript(name: string): readonly HandoverSpec[] {
  return (SEQUENCES[name] ?? MEMBER_SEQUENCES[name]) as readonly HandoverSpec[];
}

function listPossible(sequences: readonly HandoverScript[], among: object): string[] {
  return sequences.flatMap(({ name, obstacle }) => (name in among && !obstacle ? name : []));
}

/** Returns complete handovers, of which every third waits for several updates. */
export function listPlainHandovers(length: number): HandoverSpec[] {
  return Array.from({ length }, (_, i): HandoverSpec => (i % 3 === 2 ? { updates: 'many' } : {}));
}

/** Unless a handover swings back, consecutive handovers cut off consecutive minorities of the ring. */
export function listSides(ring: readonly NodeName[], specs: readonly HandoverSpec[]): Sides[] {
  const size = minority(ring.length);
  let order = ring;
  return specs.map((_, i) => {
    const cutOff = order.slice(0, size);
    const [shared, ...others] = order.slice(size) as [NodeName, ...NodeName[]];
    const connected = specs[i + 1]?.swingsBack ? [...others, shared] : [shared, ...others];
    order = [...connected, ...cutOff];
    return { cutOff, shared, nextShared: order[size] as NodeName };
  });
}
