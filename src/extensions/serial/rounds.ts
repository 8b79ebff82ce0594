/** Lists the calls that a run compares. It is pure. */
import type { Json } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type Exemptions, isExempt, nameSequence } from '../../checkers/serial/serial-events.ts';
import type { PlannedCall, Schedule } from '../../checkers/steps/step-events.ts';
import type { ComparisonPlan } from './plan-comparison.ts';

export type Pair = readonly [PlannedCall, PlannedCall];

/** The calls that start from one state. */
export interface Round {
  readonly before: readonly PlannedCall[];
  readonly pairs: readonly Pair[];
  /** The calls that get faults. */
  readonly faulted: readonly PlannedCall[];
}

export interface RoundOptions extends Pick<ComparisonPlan, 'shard' | 'variesState' | 'schedules'> {
  readonly actions: readonly string[];
  readonly exemptions: Exemptions | undefined;
  readonly random: Random;
  drawInput(action: string): Json;
}

/** The number of inputs that are drawn for each action, and of the other states in one run of a hunt. */
const DRAWS = 8;
const MAX_EARLIER_CALLS = 3;

export function listRounds(options: RoundOptions): Round[] {
  const seen = new Set<string>();
  const isNew = (calls: readonly PlannedCall[]): boolean =>
    seen.size < seen.add(nameSequence(calls)).size;
  const isRequired = (calls: readonly PlannedCall[]): boolean =>
    calls.every(({ action }) => options.actions.includes(action)) &&
    !isExempt(listActions(calls), options.exemptions);
  return (options.schedules?.map(repeatSchedule) ?? drawRounds(options)).map(
    ({ before, pairs, faulted }) => ({
      before,
      pairs: pairs.filter((pair) => isRequired(pair) && isNew([...before, ...pair])),
      faulted: faulted.filter((call) => isRequired([call])),
    }),
  );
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

/** A fix changes the steps, so a replay tries every schedule of the same calls. */
function repeatSchedule({ kind, before, first, second }: Schedule): Round {
  return { before, pairs: [[first, second]], faulted: kind === 'race' ? [] : [first] };
}

function drawRounds({ actions, random, drawInput, variesState, shard }: RoundOptions): Round[] {
  const draw = (action: string): PlannedCall => ({ action, input: drawInput(action) });
  const drawState = (): PlannedCall[] =>
    Array.from({ length: random.between(1, MAX_EARLIER_CALLS) }, () => draw(random.pick(actions)));
  const { part = 1, of = 1 } = shard ?? {};
  return Array.from({ length: DRAWS }, (_, turn) => {
    const calls = actions.map(draw);
    const pairs = calls
      .flatMap((first, i) => calls.slice(i).map((second): Pair => [first, second]))
      .filter((_pair, i) => i % of === part - 1);
    const faulted = pairs.flatMap(([first, second]) => (first === second ? first : []));
    // A call races both with a duplicate of itself and with another input.
    const varied = faulted.map((call): Pair => [call, draw(call.action)]);
    // The last round starts from the prepared state, because the actions may have no effect in any other.
    const before = variesState && turn < DRAWS - 1 ? drawState() : [];
    return { before, pairs: [...pairs, ...varied], faulted };
  });
}
