/** An action that works only after another, as an update does after a creation, has to race from that state. It is pure. */
import type { PlannedCall } from '../../../checkers/steps/step-events.ts';
import { continueRound, listActions, listCalls, type Round } from '../experiments/rounds.ts';

/** Returns whether the last of these calls worked in their serial runs, or undefined if those do not show it. */
type Works = (calls: readonly PlannedCall[]) => boolean | undefined;

export class Continuations {
  readonly #works: Works;
  /** The actions that have worked at the start of some round, or for which such a round has been listed. */
  readonly #enabled = new Set<string>();

  constructor(works: Works) {
    this.#works = works;
  }

  list(rounds: readonly Round[]): Round[] {
    for (const round of rounds)
      for (const call of listCalls(round))
        if (this.#works([...round.before, call])) this.#enabled.add(call.action);
    return rounds.flatMap((round) =>
      listCalls(round).flatMap((earlier) => this.#continue(round, earlier) ?? []),
    );
  }

  #continue(round: Round, earlier: PlannedCall): Round | undefined {
    const isEnabledNow = (call: PlannedCall): boolean | undefined =>
      !this.#enabled.has(call.action) && this.#works([...round.before, earlier, call]);
    const actions = listActions(listCalls(round).filter(isEnabledNow));
    for (const action of actions) this.#enabled.add(action);
    return actions.length > 0 ? continueRound(round, earlier, actions) : undefined;
  }
}
