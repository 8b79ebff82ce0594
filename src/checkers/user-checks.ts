/** The public functions for checking a history from a test. */
import { given } from '../base/given.ts';
import { copySorted } from '../base/json.ts';
import type { Json, Value } from '../base/operation.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { checkHistory } from './check.ts';
import type { Model, NondeterministicModel } from './checker.ts';
import type { TransactionsRequest } from './elle/check-transactions.ts';
import type { ConsistencyModel } from './elle/models.ts';
import type { ModelName } from './models/models.ts';
import { determinize } from './models/nondeterministic.ts';
import { findProperty } from './properties/properties.ts';
import type { Interpretation } from './interpretation.ts';
import { unknownVerdict } from './undecided.ts';
import type { Limits, Verdict } from './verdict.ts';

export interface CheckLinearizableOptions extends Limits, Interpretation {
  /**
   * The initial value of every key for a built-in model. Defaults to the one in the history's header, or else to
   * absent.
   */
  readonly init?: Value | Json;
  /**
   * For a custom model without `partition`, whether it describes each key (true) or all keys together (false). By
   * default it describes all keys, but the verdict is unknown if only that makes the history invalid and the model never
   * reads `op.key`.
   */
  readonly independent?: boolean;
}

/**
 * Checks a history for linearizability. A built-in model is checked per key with the fastest applicable algorithm, and
 * a custom model is split by its `partition`. Never throws: a check that crashes yields `unknown`.
 */
export function checkLinearizable<V = Value>(
  history: History<V> | History,
  model: ModelName | Model<unknown, V> | NondeterministicModel<unknown, V>,
  options: CheckLinearizableOptions = {},
): Verdict {
  const { init: initial, nilRead, failedCas, independent, ...limits } = options;
  const request = {
    model: typeof model === 'object' ? determinize(model as Model) : model,
    initial: copySorted(initial) as Value | undefined,
    nilRead,
    failedCas,
    independent,
    limits,
  };
  return checkHistory(withSortedValues(history), { checkers: ['linearizable'], ...request });
}

export interface CheckTransactionsOptions
  extends Limits, Pick<TransactionsRequest, 'kind' | 'keyAssumptions'> {
  /** The consistency models that the history must satisfy, named as in Elle. */
  readonly models: readonly ConsistencyModel[];
}

/**
 * Checks a transactional history for the anomalies that Elle detects, namely cycles and other contradictions that any
 * of the models forbids. Operations are `txn` with the micro-operations `["append", key, element]` and `["r", key,
 * list]`, or `["w", key, value]` and `["r", key, value]`. If there is no such anomaly, it searches for a commit order
 * that proves or refutes each model. An unsupported model yields `unknown`. `steps` limits that search, and the
 * check never throws.
 */
export function checkTransactions(
  history: History<unknown>,
  options: CheckTransactionsOptions,
): Verdict {
  const { models, kind, keyAssumptions, ...limits } = options;
  return checkHistory(withSortedValues(history), {
    checkers: ['elle'],
    consistencyModels: models,
    ...(kind !== undefined && { model: kind }),
    keyAssumptions,
    limits,
  });
}

/**
 * Checks a history against properties such as `set`, `set-full`, `counter`, `total-queue`, `unique-ids`, `bank`,
 * `long-fork` and `session-guarantees`. The worst verdict wins, and an unrecognized name yields `unknown`. It makes one
 * pass per property and never throws.
 */
export function checkProperties(history: History<unknown>, names: readonly string[]): Verdict {
  const unknownName = names.find((name) => findProperty(name) === undefined);
  return unknownName === undefined
    ? checkHistory(withSortedValues(history), { checkers: names })
    : unknownVerdict('not-applicable', `Unknown property "${unknownName}".`);
}

/** A history that was built by hand has not passed through the recorder, which sorts the members of objects. */
function withSortedValues(history: History<unknown>): History {
  const { header, events } = history as History;
  const sort = (event: HistoryEvent): HistoryEvent => {
    const { value, result, observed } = event;
    if (![value, result, observed].some(containsObject)) return event;
    return { ...event, ...copySorted(given({ value, result, observed })) };
  };
  return { ...history, header: copySorted(header), events: events.map(sort) };
}

function containsObject(value: unknown): boolean {
  return Array.isArray(value)
    ? value.some(containsObject)
    : typeof value === 'object' && value !== null;
}
