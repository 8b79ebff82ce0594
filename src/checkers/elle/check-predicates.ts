/**
 * Checks a history with predicate reads. An omitted key that has one possible version becomes a read of it. If it has
 * several, they are tried in turn, but only where the order that explains the other reads contradicts the omission.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Invalid, Valid, Verdict } from '../verdict.ts';
import { canonicalName, implies } from './models.ts';
import {
  explainPhantoms,
  explainWrongResults,
  mergeConsistency,
  type Refutation,
} from './predicate-evidence.ts';
import {
  isOmission,
  type Omission,
  type PredicateHistory,
  toItemReads,
} from './predicate-reads.ts';

type Check = (events: readonly HistoryEvent[], models: readonly string[]) => Verdict;
type Seen = ReadonlyMap<Omission, Value>;

/** The number of events that all attempts for one model may check together, beyond the first few attempts. */
const MAX_EVENTS = 2_000_000;
const MIN_ATTEMPTS = 8;

/** Adya's repeatable read and the weaker models constrain only the rows that a read returned. */
export function forbidsPhantoms(model: string): boolean {
  return implies(model, 'read-atomic') || implies(model, 'consistent-view');
}

export function checkPredicates(
  history: PredicateHistory,
  models: readonly string[],
  check: Check,
): Verdict {
  const items = check(toItemReads(history, new Map()), models);
  if (items.valid === false || (items.valid === 'unknown' && items.reason !== 'nothing-to-check'))
    return explainPhantoms(history, items);
  const wrong = explainWrongResults(history, items, models);
  if (wrong !== undefined) return wrong;
  const certain: Seen = new Map(
    history.omissions
      .filter(({ candidates }) => candidates.length === 1)
      .map((each) => [each, each.candidates[0] ?? null]),
  );
  const verdicts: Verdict[] = [];
  for (const model of new Set(models.filter(forbidsPhantoms).map(canonicalName))) {
    const result = new Search(history, (seen) => check(toItemReads(history, seen), [model])).run(
      certain,
    );
    if (!Array.isArray(result)) verdicts.push(result);
    else {
      const consistency = mergeConsistency(
        models,
        items,
        result.map(({ verdict }) => verdict),
        forbidsPhantoms,
      );
      return explainPhantoms(history, { ...(result[0]?.verdict as Invalid), consistency }, result);
    }
  }
  const weakest =
    verdicts.find(({ valid }) => valid === 'unknown') ??
    verdicts.find((each) => each.valid === true && each.proved !== true) ??
    verdicts[0] ??
    items;
  const incomplete = [items, ...verdicts]
    .flatMap(({ consistency }) => consistency?.incomplete ?? [])
    .map(canonicalName);
  const consistency = items.consistency && {
    ...items.consistency,
    incomplete: models.filter((model) => incomplete.includes(canonicalName(model))),
  };
  return { ...weakest, ...(consistency && { consistency }) };
}

class Search {
  readonly #history: PredicateHistory;
  readonly #check: (seen: Seen) => Verdict;
  #attemptsLeft: number;

  constructor(history: PredicateHistory, check: (seen: Seen) => Verdict) {
    this.#history = history;
    this.#check = check;
    this.#attemptsLeft =
      MIN_ATTEMPTS + MAX_EVENTS / (history.events.length + history.omissions.length + 200);
  }

  /** Returns a verdict other than invalid, or refutations that together cover every choice of versions. */
  run(seen: Seen): Verdict | Refutation[] {
    this.#attemptsLeft--;
    const verdict = this.#check(seen);
    if (verdict.valid === false) return [{ verdict, seen }];
    const open = this.#history.omissions.filter((omission) => !seen.has(omission));
    const [first] = open;
    if (
      first === undefined ||
      (verdict.valid === 'unknown' && verdict.reason !== 'nothing-to-check')
    )
      return verdict;
    if (this.#attemptsLeft <= 0) return giveUp(verdict);
    const replayed = verdict.valid === true ? this.#replay(verdict) : new Map<Omission, Value>();
    const contradicted = open.find((each) => !replayed.has(each));
    if (contradicted === undefined) {
      const complete = this.#check(new Map([...replayed, ...seen]));
      if (complete.valid !== false) return complete;
    }
    const omission = contradicted ?? first;
    const refutations: Refutation[] = [];
    for (const version of omission.candidates) {
      const result = this.run(new Map(seen).set(omission, version));
      if (!Array.isArray(result)) return result;
      refutations.push(...result);
    }
    return refutations;
  }

  /** Returns the version that each omission has in the verdict's order, if that version is one of its candidates. */
  #replay({ serialOrder, commitOrder = serialOrder }: Valid): Map<Omission, Value> {
    const { steps, initials } = this.#history;
    const byEvent = new Map(Array.from(steps, ([call, list]) => [call.invoke.index, list]));
    const state = new Map<string, Value>(Object.entries(initials));
    const name = (key: Value | undefined): string =>
      typeof key === 'string' ? key : JSON.stringify(key);
    const versions = new Map<Omission, Value>();
    const started = new Set<number>();
    for (const entry of commitOrder ?? []) {
      const index = entry < 0 ? ~entry : entry;
      const list = byEvent.get(index) ?? [];
      for (const omission of started.has(index) ? [] : list.filter(isOmission)) {
        const version = state.get(name(omission.key)) ?? null;
        if (omission.candidates.includes(version)) versions.set(omission, version);
      }
      started.add(index);
      for (const step of entry < 0 ? [] : list)
        if (!isOmission(step) && step[0] === 'w') state.set(name(step[1]), step[2] ?? null);
    }
    return versions;
  }
}

function giveUp({ checker, operations, keys }: Verdict): Verdict {
  const why =
    'No anomaly was found, but the predicate reads may have seen too many combinations of versions to try them all. Write each key fewer times.';
  return { checker, operations, keys, valid: 'unknown', reason: 'not-proved', why };
}
