/**
 * Chooses the moves of a run with handovers. Consecutive majorities share one node, so all that a majority learns about
 * the previous one passes through that node. A move says which node that is, and how much it gets to learn.
 */
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { minority } from '../draw.ts';
import type { MoveSequence } from '../fault.ts';

export interface Move {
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
  /** The name of the sequence whose last move this is. */
  readonly completes?: string;
}

/** The reasons why a run cannot make certain moves. */
export interface MoveObstacles {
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
const SEQUENCES: Readonly<Record<string, readonly Move[]>> = {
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

export const ROUND_MOVES = Object.values(SEQUENCES).flat().length;

/** Returns whether the move may end before the majority has taken over, or immediately afterwards. */
export function isBrief({ updates, swingsBack, crashesAfter }: Move): boolean {
  return updates === 'none' || swingsBack === true || crashesAfter !== undefined;
}

export function listSequences({ withholding, crash }: MoveObstacles): MoveSequence[] {
  return Object.entries(SEQUENCES).map(([name, moves]) => {
    const withholds = moves.some(({ updates }) => updates === 'none');
    const crashes = moves.some(({ crashesAfter }) => crashesAfter !== undefined);
    return { name, ...given({ obstacle: withholds ? withholding : crashes ? crash : undefined }) };
  });
}

/** Returns the moves of each possible sequence, with the sequences in a random order. */
export function drawRound(random: Random, sequences: readonly MoveSequence[]): Move[] {
  return random
    .shuffle(sequences.filter(({ obstacle }) => obstacle === undefined))
    .flatMap(({ name }) => {
      const moves = SEQUENCES[name] as readonly Move[];
      return moves.with(-1, { ...moves.at(-1), completes: name });
    });
}

/** Returns complete handovers, of which every third waits for several updates. */
export function listPlainMoves(length: number): Move[] {
  return Array.from({ length }, (_, i): Move => (i % 3 === 2 ? { updates: 'many' } : {}));
}

/** Unless a move swings back, consecutive moves cut off consecutive minorities of the ring. */
export function listSides(ring: readonly NodeName[], moves: readonly Move[]): Sides[] {
  const size = minority(ring.length);
  let order = ring;
  return moves.map((_, i) => {
    const cutOff = order.slice(0, size);
    const [shared, ...others] = order.slice(size) as [NodeName, ...NodeName[]];
    const connected = moves[i + 1]?.swingsBack ? [...others, shared] : [shared, ...others];
    order = [...connected, ...cutOff];
    return { cutOff, shared, nextShared: order[size] as NodeName };
  });
}
