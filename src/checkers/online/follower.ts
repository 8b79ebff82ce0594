/**
 * Checks a history while it is recorded. It follows everything that the header asks for and that can be violated for
 * good before the end. Its memory grows with the open operations, those of unknown outcome and the contents of the
 * keys, not with the length of the history.
 *
 * It finds violations but never says `valid`. That is left to the final check, which judges the whole history and
 * also explains the violations found here. A violation found here holds for every history that begins with these
 * events.
 */
import { plural } from '../../base/figures.ts';
import { within } from '../../base/within.ts';
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';
import { isTxnKind } from '../../history/columnar/txns.ts';
import { USUAL_CHECKS, checksOf } from '../check-names.ts';
import { modelsAsked } from '../elle/models.ts';
import { isModelName, kindOfModel } from '../models/models.ts';
import { FollowKeys } from './follow-keys.ts';
import { FollowProperty, isWatched } from './follow-properties.ts';
import { FollowTransactions } from './follow-transactions.ts';
import type { FoundViolation, Follows, Left } from './follows.ts';

export interface FollowProgress {
  /** Number of events that were judged, and of those that wait for an operation that is still open. */
  readonly judged: number;
  readonly waiting: number;
  /** Number of keys left to the final check. */
  readonly left: number;
}

export class Follower {
  #checks: readonly Follows[];
  /** Checks that need the whole history, and those that were given up. */
  readonly #late: Left[] = [];
  #events = 0;

  constructor(header: HistoryHeader = { hermes: 1 }) {
    const wanted: readonly string[] = checksOf(header) ?? USUAL_CHECKS;
    this.#checks = wanted.flatMap((check) => {
      const found = followed(check, header);
      if (typeof found === 'string') this.#late.push({ what: check, why: found });
      return found === undefined || typeof found === 'string' ? [] : [found];
    });
  }

  /** Takes the next event of a client. Events that do not fit a history are ignored. */
  take(event: HistoryEvent): void {
    this.#events++;
    this.#each((check) => check.take(event));
  }

  finish(): void {
    this.#each((check) => check.finish());
  }

  /** Never throws: a check that fails on a malformed history is left to the final check. */
  #each(step: (check: Follows) => void): void {
    for (const check of this.#checks)
      try {
        step(check);
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        this.#late.push({ what: 'a check', why });
        this.#checks = this.#checks.filter((other) => other !== check);
      }
  }

  get violation(): FoundViolation | undefined {
    for (const { violation } of this.#checks) if (violation !== undefined) return violation;
    return undefined;
  }

  /** Is there nothing to follow? */
  get idle(): boolean {
    return this.#checks.length === 0;
  }

  /** What is left to the final check so far, in words: which checks, how many keys, and why. */
  get left(): readonly string[] {
    const by = new Map<string, { keys: number; readonly names: string[] }>();
    for (const { what, why } of [...this.#checks.flatMap(({ left }) => left), ...this.#late]) {
      const of = within(by, why, () => ({ keys: 0, names: [] }));
      if (what === 'key') of.keys++;
      else of.names.push(what);
    }
    return [...by].map(([why, { keys, names }]) => {
      const counted = keys === 0 ? [] : [plural(keys, 'key')];
      return `${[...counted, ...names].join(', ')}: ${why}`;
    });
  }

  get progress(): FollowProgress {
    const waiting = Math.max(0, ...this.#checks.map((check) => check.waiting));
    const left = this.#checks.flatMap((check) => check.left);
    const keys = left.filter(({ what }) => what === 'key').length;
    return { judged: this.#events - waiting, waiting, left: keys };
  }
}

/** The check that follows the history; a text: why it cannot; undefined: it does not apply to such histories. */
function followed(check: string, header: HistoryHeader): Follows | string | undefined {
  const { model, initial = null } = header;
  const txns = isTxnKind(model);
  if (check === 'elle' && txns && modelsAsked(header) !== undefined)
    return 'transactions of a weaker promise are judged as a whole';
  if (check === 'elle') return txns ? new FollowTransactions(model) : undefined;
  if (isWatched(check)) return new FollowProperty(check, header);
  if (check === 'divergent') return undefined;
  if (check !== 'linearizable') return 'only the whole history tells';
  if (txns) return undefined;
  if (model === undefined) return new FollowKeys('register', initial);
  return isModelName(model)
    ? new FollowKeys(kindOfModel(model), initial)
    : `there is no model "${model}"`;
}
