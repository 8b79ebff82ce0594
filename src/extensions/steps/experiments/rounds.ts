/** Lists the calls that the experiments of a run disturb. It is pure. */
import type { Json } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import { type Exemptions, isExempt, nameSequence } from '../../../checkers/serial/serial-events.ts';
import type { PlannedCall, Experiment } from '../../../checkers/steps/step-events.ts';
import type { ComparisonPlan } from '../plan-comparison.ts';

export type Pair = readonly [PlannedCall, PlannedCall];

/** The calls that start from one state. */
export interface Round {
  readonly before: readonly PlannedCall[];
  readonly pairs: readonly Pair[];
  /** The calls that get faults. */
  readonly faulted: readonly PlannedCall[];
  /** Whether it runs only if there is time to spare. */
  readonly isOptional?: boolean;
  /** Whether it repeats a stored experiment, so that no other state is explored. */
  readonly isReplay?: boolean;
}

interface Draws {
  readonly actions: readonly string[];
  drawInput(action: string): Json;
}

export interface ComparedRoundOptions
  extends Draws, Pick<ComparisonPlan, 'shard' | 'variesState' | 'schedules'> {
  readonly exemptions: Exemptions | undefined;
  readonly random: Random;
}

/** The number of inputs that are drawn for each action, and of the other states in one run of a hunt. */
const DRAWS = 8;
const MAX_EARLIER_CALLS = 3;

export function listComparedRounds(options: ComparedRoundOptions): Round[] {
  const { actions, exemptions, schedules, random, drawInput, variesState, shard } = options;
  const isRequired = (calls: readonly PlannedCall[]): boolean =>
    calls.every(({ action }) => actions.includes(action)) &&
    !isExempt(listActions(calls), exemptions);
  const drawState = (): PlannedCall[] =>
    Array.from({ length: random.between(1, MAX_EARLIER_CALLS) }, () => {
      const action = random.pick(actions);
      return { action, input: drawInput(action) };
    });
  // The last round starts from the prepared state, because the actions may have no effect in any other.
  const draw = (_: unknown, turn: number): Round => ({
    ...drawCalls(options, shard),
    before: variesState && turn < DRAWS - 1 ? drawState() : [],
  });
  const rounds = schedules?.map(repeatExperiment) ?? Array.from({ length: DRAWS }, draw);
  return withoutRepetitions(
    rounds.map((round) => ({
      ...round,
      pairs: round.pairs.filter(isRequired),
      faulted: round.faulted.filter((call) => isRequired([call])),
    })),
  );
}

/** Assertions need no serial runs of their pairs, so they can afford to start from the state after each action too. */
export function listAssertedRounds(options: Draws, stored?: Experiment): Round[] {
  if (stored !== undefined) return [{ ...repeatExperiment(stored), faulted: [stored.first] }];
  const rounds = [undefined, ...options.actions].flatMap((action) =>
    Array.from({ length: DRAWS }, () => ({
      ...drawCalls(options),
      before: action === undefined ? [] : [{ action, input: options.drawInput(action) }],
    })),
  );
  return withoutRepetitions(rounds).map((round, i) => ({ ...round, isOptional: i > 0 }));
}

export function listCalls({ pairs, faulted }: Round): PlannedCall[] {
  return [...new Set([...pairs.flat(), ...faulted])];
}

export function listActions(calls: readonly PlannedCall[]): string[] {
  return calls.map(({ action }) => action);
}

/** Returns the part of a round that concerns some actions, starting from the state after another call. */
export function continueRound(
  round: Round,
  earlier: PlannedCall,
  actions: readonly string[],
): Round {
  const isConcerned = ({ action }: PlannedCall): boolean => actions.includes(action);
  return {
    before: [...round.before, earlier],
    pairs: round.pairs.filter((pair) => pair.some(isConcerned)),
    faulted: round.faulted.filter(isConcerned),
  };
}

/** A fix changes the steps, so a replay tries every experiment of the same calls. */
function repeatExperiment({ kind, before, first, second }: Experiment): Round {
  const faulted = kind === 'race' ? [] : [first];
  return { before, pairs: [[first, second]], faulted, isReplay: true };
}

function drawCalls(
  { actions, drawInput }: Draws,
  { part, of }: ComparisonPlan['shard'] = { part: 1, of: 1 },
): Omit<Round, 'before'> {
  const draw = (action: string): PlannedCall => ({ action, input: drawInput(action) });
  const calls = actions.map(draw);
  const pairs = calls
    .flatMap((first, i) => calls.slice(i).map((second): Pair => [first, second]))
    .filter((_pair, i) => i % of === part - 1);
  const faulted = pairs.flatMap(([first, second]) => (first === second ? first : []));
  // A call races both with a duplicate of itself and with another input.
  const varied = faulted.map((call): Pair => [call, draw(call.action)]);
  return { pairs: [...pairs, ...varied], faulted };
}

function withoutRepetitions(rounds: readonly Round[]): Round[] {
  const seen = new Set<string>();
  const isNew = (calls: readonly PlannedCall[], role: string): boolean =>
    seen.size < seen.add(role + nameSequence(calls)).size;
  return rounds
    .map(({ before, pairs, faulted, ...rest }) => ({
      ...rest,
      before,
      pairs: pairs.filter((pair) => isNew([...before, ...pair], 'pair')),
      faulted: faulted.filter((call) => isNew([...before, call], 'faulted')),
    }))
    .filter((round) => listCalls(round).length > 0);
}
