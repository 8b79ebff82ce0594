/** Decides which round a hunt starts next: one of its first rounds, or else the one for the least tried pair. */
import { random } from '../../base/random.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { NO_DISTURBANCE } from './disturbances.ts';
import { drawPairRound, mayKeepCluster } from './draw-pair.ts';
import { drawRequest, type SearchSpace } from './draw-request.ts';
import { fitTimeLimit, hasFaults, hasSingleRuns, type Round } from './draw-round.ts';
import { listFirstRounds } from './first-rounds.ts';
import { type LoadName, USUAL_LOAD } from './loads.ts';
import { PairQueue } from './pairs.ts';

export interface NextRound {
  readonly seed: number;
  readonly requests: Round;
  readonly load?: LoadName;
  /** Whether the next round may keep the settings of this one, in order to use its cluster. */
  readonly passesOnCluster?: boolean;
}

export class RoundSource {
  readonly #stream: string;
  readonly #firstRounds: Round[];
  readonly #pairs: PairQueue | undefined;
  /** How much longer the first rounds without faults have taken than the others were planned to take. */
  #faultlessLeadMs: number;
  #count = 0;

  /** `stream` determines the seeds of the rounds. */
  constructor(space: SearchSpace, stream: string) {
    this.#stream = stream;
    this.#firstRounds = listFirstRounds(space);
    // The first cluster must get faults, and only a shared one outlives its first round.
    this.#faultlessLeadMs = space.isolatesRuns ? 0 : 1;
    if (hasSingleRuns(space)) return;
    this.#pairs = new PairQueue(space, random(stream).next());
    for (const [request] of this.#firstRounds.slice(0, 1))
      this.#pairs.count({ load: USUAL_LOAD, disturbance: NO_DISTURBANCE }, request);
  }

  /** Whether some workload or disturbance has had no round yet. */
  get isOpening(): boolean {
    return this.#firstRounds.length > 0 || this.#pairs?.hasTriedEachDisturbance === false;
  }

  /** Whether a round without faults is waiting, which may be shorter than any so far. */
  get hasShortRound(): boolean {
    return !this.#firstRounds.every(hasFaults);
  }

  /** `previous` is the first run of a round whose cluster is still running. */
  next(space: SearchSpace, limitMs: number, previous?: PlanRequest): NextRound {
    const seed = random(`${this.#stream} ${this.#count++}`).next();
    const pairs = this.#pairs;
    if (pairs === undefined)
      return { seed, requests: this.#firstRounds.shift() ?? [drawRequest(seed, space)] };
    // Rounds without faults are short, but a system that starts slowly could spend the whole budget on them.
    const isDue = this.#faultlessLeadMs <= 0 || pairs.hasTriedEachDisturbance;
    const first = isDue ? this.#firstRounds.shift() : undefined;
    if (first !== undefined) return { seed, requests: first, load: USUAL_LOAD };
    const turn = pairs.peek();
    const requests = fitTimeLimit(drawPairRound(seed, space, turn, previous), space, limitMs);
    pairs.count(turn, requests[0]);
    if (hasFaults(requests)) this.#faultlessLeadMs -= (requests[0].timeLimitS ?? 0) * 1000;
    return { seed, requests, load: turn.load, passesOnCluster: mayKeepCluster(turn) };
  }

  finish({ requests }: NextRound, durationMs: number): void {
    if (!hasFaults(requests)) this.#faultlessLeadMs += durationMs;
  }
}
