/**
 * Checks a history while it is being recorded. It covers every check in the header that can be irrevocably violated
 * before the end, and runs the offline checkers on the events so far.
 *
 * It finds violations but never reports `valid`. That is left to the final check, which examines the whole history and
 * also explains the violations. A violation found here holds for every history that starts with the same events.
 */
import { plural } from '../../base/format.ts';
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';
import { isTxnKind } from '../../history/columnar/txns.ts';
import {
  DEFAULT_CHECKERS,
  isCustomName,
  LINEARIZABLE_UPDATES,
  toDisplayName,
  requestedCheckers,
} from '../check-names.ts';
import { requestedModels } from '../elle/models.ts';
import { isModelName } from '../models/models.ts';
import { OnlineKeys } from './online-keys.ts';
import { OnlineProperty, isWatched } from './online-property.ts';
import { OnlineTransactions } from './online-transactions.ts';
import { OnlineUpdates } from './online-updates.ts';
import type { FoundViolation, OnlineCheck, Deferral } from './online-check.ts';
import { ASSERTIONS } from '../assertions/observations.ts';
import { SUITE } from '../suite/suite-events.ts';

export interface OnlineProgress {
  /** The number of events checked so far, and the number that are still waiting. */
  readonly checked: number;
  readonly waiting: number;
  /** The number of keys deferred to the final check. */
  readonly left: number;
}

export class OnlineChecker {
  #checks: readonly OnlineCheck[];
  /** The checks that need the whole history or that were abandoned. */
  readonly #deferred: Deferral[] = [];
  #events = 0;

  constructor(header: HistoryHeader = { hermes: 1 }) {
    const checkers: readonly string[] = requestedCheckers(header) ?? DEFAULT_CHECKERS;
    this.#checks = checkers.flatMap((check) => {
      const onlineCheck = createOnlineCheck(check, header);
      if (typeof onlineCheck === 'string')
        this.#deferred.push({ what: toDisplayName(check), why: onlineCheck });
      return onlineCheck === undefined || typeof onlineCheck === 'string' ? [] : [onlineCheck];
    });
  }

  /** Consumes the next client event. Malformed events are ignored. */
  take(event: HistoryEvent): void {
    this.#events++;
    this.#forEachCheck((check) => check.take(event));
  }

  finish(): void {
    this.#forEachCheck((check) => check.finish());
  }

  /** Calls `step` for every check. A check that throws on a malformed history is deferred until after the run. */
  #forEachCheck(step: (check: OnlineCheck) => void): void {
    for (const check of this.#checks)
      try {
        step(check);
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        this.#deferred.push({ what: 'a check', why });
        this.#checks = this.#checks.filter((other) => other !== check);
      }
  }

  get violation(): FoundViolation | undefined {
    for (const { violation } of this.#checks) if (violation !== undefined) return violation;
    return undefined;
  }

  /** Whether none of the requested checks is running online. */
  get idle(): boolean {
    return this.#checks.length === 0;
  }

  /** Descriptions of the checks and keys deferred to the final check so far, with the reasons. */
  get left(): readonly string[] {
    const byReason = new Map<string, { keys: number; readonly names: string[] }>();
    for (const { what, why } of [...this.#checks.flatMap(({ left }) => left), ...this.#deferred]) {
      const group = byReason.getOrInsertComputed(why, () => ({ keys: 0, names: [] }));
      if (what === 'key') group.keys++;
      else group.names.push(what);
    }
    return [...byReason].map(([why, { keys, names }]) => {
      const keyCount = keys === 0 ? [] : [plural(keys, 'key')];
      return `${[...keyCount, ...names].join(', ')}: ${why}`;
    });
  }

  get progress(): OnlineProgress {
    const waiting = Math.max(0, ...this.#checks.map((check) => check.waiting));
    const deferrals = this.#checks.flatMap((check) => check.left);
    const keys = deferrals.filter(({ what }) => what === 'key').length;
    return { checked: this.#events - waiting, waiting, left: keys };
  }
}

/**
 * Returns the online check for a checker name, a string that explains why there is none, or undefined if the checker
 * does not apply.
 */
function createOnlineCheck(check: string, header: HistoryHeader): OnlineCheck | string | undefined {
  const { model, initial = null } = header;
  const isTransactional = isTxnKind(model);
  if (check === 'elle' && isTransactional && requestedModels(header) !== undefined)
    return 'weaker consistency models are checked only on the whole history';
  if (check === 'elle') return isTransactional ? new OnlineTransactions(model) : undefined;
  if (isWatched(check)) return new OnlineProperty(check, header);
  if (check === 'divergent' || check === ASSERTIONS || check === SUITE) return undefined;
  if (check !== 'linearizable' && check !== LINEARIZABLE_UPDATES)
    return 'checking requires the whole history';
  if (isTransactional) return undefined;
  const Keys = check === 'linearizable' ? OnlineKeys : OnlineUpdates;
  if (isCustomName(model)) return 'a custom model is checked only on the whole history';
  if (model === undefined || isModelName(model)) return new Keys(model, initial);
  return `unknown model "${model}"`;
}
