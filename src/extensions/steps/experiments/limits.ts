/** Finds the limit of a stock, a quota or a balance, because such an action races only for the last call that may succeed. */
import { nameSequence } from '../../../checkers/serial/serial-events.ts';
import type { PlannedCall } from '../../../checkers/steps/step-events.ts';
import { toCompleted } from './completed-call.ts';
import { hasResponse } from './call.ts';
import type { Oracle } from './oracle.ts';
import type { PerformedCall } from './performed.ts';
import { describeForm } from '../../test-file/returned-rejection.ts';
import { listCalls, type Pair, type Round } from './rounds.ts';

/** The search for the limit of one action, from the state in which a round starts. */
export interface Probe extends Pick<Round, 'isOptional'> {
  readonly round: Round;
  readonly call: PlannedCall;
}

const MAX_CALLS = 10;

export class Limits {
  /** The probes that have not begun. */
  readonly probes: Probe[] = [];
  readonly #oracle: Oracle;
  /** The calls of all rounds, which supply further inputs. */
  readonly #calls: readonly PlannedCall[];
  readonly #probed = new Set<string>();
  /** The actions that were found to have a limit, for which they may compete with each other. */
  readonly #limited = new Set<string>();

  constructor(oracle: Oracle) {
    const calls = oracle.rounds.flatMap(listCalls);
    this.#oracle = oracle;
    this.#calls = [...new Map(calls.map((call) => [nameSequence([call]), call])).values()];
  }

  /** Plans a probe for each action that races with itself, in the first round in which it succeeds. */
  plan(round: Round): void {
    const { before, pairs, isOptional = false, isReplay } = round;
    for (const [call, other] of isReplay === true ? [] : pairs) {
      const [run] = this.#oracle.serialRuns.list([...before, call]);
      const succeeds = run !== undefined && !isRejected(run.calls.at(-1) as PerformedCall);
      if (!succeeds || call.action !== other.action || this.#probed.has(call.action)) continue;
      this.#probed.add(call.action);
      this.probes.push({ round, call, isOptional });
    }
  }

  /** Performs the first probe, and returns the round that races for the last success if there is one. */
  async probe(hasTime: () => boolean): Promise<Round | undefined> {
    const { round, call } = this.probes.shift() as Probe;
    const repeated = Array.from({ length: MAX_CALLS }, () => call);
    // An application may reject or ignore a duplicate, so that only other inputs reach its limit.
    const varied = this.#calls.filter(({ action }) => action === call.action).slice(0, MAX_CALLS);
    const cycled = repeated.map((_, i) => varied[i % varied.length] as PlannedCall);
    for (const calls of varied.length > 1 ? [repeated, cycled] : [repeated]) {
      const successes = hasTime() ? await this.#countSuccesses(round, calls) : undefined;
      // The round itself races for a single success.
      if (successes === undefined || successes < 2) continue;
      if (successes === (await this.#countSuccesses(round, calls)))
        return this.#createRound(round, calls.slice(0, successes + 1));
    }
    return undefined;
  }

  async #countSuccesses({ before }: Round, calls: Round['before']): Promise<number | undefined> {
    const run = await this.#oracle.executor.runSerially([...before, ...calls], false, true);
    await this.#oracle.review();
    return run.calls.every(hasResponse) ? findRefusal(run.calls.slice(before.length)) : undefined;
  }

  /** The last of the calls is the first one that is refused. */
  #createRound(round: Round, calls: Round['before']): Round {
    const [last, refused] = calls.slice(-2) as [PlannedCall, PlannedCall];
    const before = [...round.before, ...calls.slice(0, -2)];
    const rivals = round.pairs
      .filter((pair) => pair.some(({ action }) => action === last.action))
      .flatMap((pair) => pair.filter(({ action }) => this.#limited.has(action)));
    const pairs = [refused, ...rivals].map((other): Pair => [last, other]);
    this.#limited.add(last.action);
    this.#oracle.addLimit?.(before);
    return { before, pairs, faulted: [], isOptional: round.isOptional === true };
  }
}

/**
 * Returns the position of the first refusal among serial calls of one action. If none is an error, the refusals are the last
 * results, provided that their form differs from that of the result before them, as that of `{ sold: false }` does.
 */
export function findRefusal(calls: readonly PerformedCall[]): number | undefined {
  if (calls.some(isRejected)) return calls.findIndex(isRejected);
  const forms = calls.map(describeResult);
  const entries = forms.flat();
  // A text that occurs only once is usually random, unless it is the only refusal and all earlier results agree.
  const hasNoise = new Set(forms.slice(0, -1).map(String)).size > 1;
  const isNoise = (entry: string): boolean =>
    hasNoise && entry.includes('=') && entries.indexOf(entry) === entries.lastIndexOf(entry);
  const stable = forms.map((form) => form.filter((entry) => !isNoise(entry)).join());
  const position = stable.findLastIndex((form) => form !== stable.at(-1)) + 1;
  return position > 0 ? position : undefined;
}

/** The last success may return a remainder of 0, which must differ from a refusal that returns null or -1. */
function describeResult({ outcome }: PerformedCall): string[] {
  const markSign = (_name: string, value: unknown): unknown =>
    typeof value === 'number' && value <= 0 ? { [value < 0 ? 'negative' : 'zero']: true } : value;
  const result = outcome?.type === 'ok' ? outcome.result : undefined;
  return describeForm(JSON.parse(JSON.stringify(result ?? null, markSign))).toSorted();
}

function isRejected(call: PerformedCall): boolean {
  return toCompleted(call, call).error !== undefined;
}
