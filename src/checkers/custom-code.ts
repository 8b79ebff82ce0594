/**
 * Runs custom models and checkers defensively. If one throws or returns a malformed result, the verdict is unknown,
 * never valid.
 */
import type { History } from '../history/event.ts';
import type { Checker, Model } from './checker.ts';
import type { Anomaly, VerdictBase, Limits, Unknown, Verdict } from './verdict.ts';

/** Returns the file and line of a user's code that threw an exception, if it did. */
export type LocateException = (thrown: unknown) => string | undefined;

/** Returns the message of an exception, followed by its location if that is known. */
export function describeCrash(thrown: unknown, locate?: LocateException): string {
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const location = locate?.(thrown);
  return location === undefined ? message : `${message} (at ${location})`;
}

/** Runs a custom checker and fills in its name and any missing fields. Never throws. */
export function runCustomChecker(
  checker: Checker,
  history: History,
  limits?: Limits,
  locate?: LocateException,
): Verdict {
  const { name } = checker;
  const operations = history.events.filter(({ type }) => type === 'invoke').length;
  const keys = new Set(history.events.map(({ key }) => key)).size;
  const baseVerdict = (valid: Verdict['valid']): VerdictBase => ({
    checker: name,
    operations,
    keys,
    properties: [
      { name, valid, demands: 'the property that this custom checker defines', figures: {} },
    ],
    onlyProperties: true,
  });
  const crashVerdict = (why: string): Unknown => ({
    ...baseVerdict('unknown'),
    valid: 'unknown',
    reason: 'crashed-check',
    why: `The checker ${name} ${why}.`,
  });
  let result: unknown;
  try {
    result = checker.check(history, limits);
  } catch (error) {
    return crashVerdict(`failed: ${describeCrash(error, locate)}`);
  }
  if (result instanceof Promise) {
    result.catch(() => {});
    return crashVerdict('returned a promise: check() must not be async');
  }
  if (typeof result !== 'object' || result === null)
    return crashVerdict(`returned ${String(result)} instead of { valid: … }`);
  const { valid, anomalies, why } = result as Readonly<Record<string, unknown>>;
  switch (valid) {
    case true:
      return { ...baseVerdict(true), valid };
    case false: {
      const normalizedAnomalies = Array.isArray(anomalies)
        ? anomalies.map((anomaly) => normalizeAnomaly(anomaly, name))
        : [];
      return {
        ...baseVerdict(false),
        valid,
        anomalies:
          normalizedAnomalies.length > 0
            ? normalizedAnomalies
            : [normalizeAnomaly(undefined, name)],
      };
    }
    case 'unknown': {
      const reported = typeof why === 'string' ? why : 'No reason was given.';
      return {
        ...baseVerdict(valid),
        valid,
        reason: 'not-applicable',
        why: `${name}: ${reported}`,
      };
    }
    default:
      return crashVerdict(
        `returned valid: ${JSON.stringify(valid)}; expected true, false or "unknown"`,
      );
  }
}

/** Normalizes an anomaly from a custom checker, filling in fields that are missing or have the wrong type. */
function normalizeAnomaly(reported: unknown, name: string): Anomaly {
  const { type, why, operations, key, ...rest } = (reported ?? {}) as Readonly<
    Record<string, unknown>
  >;
  const indices = Array.isArray(operations) ? operations.filter(Number.isSafeInteger) : [];
  return {
    ...(rest as Partial<Anomaly>),
    type: typeof type === 'string' ? type : name,
    why: typeof why === 'string' ? why : `The checker ${name} gave no reason.`,
    operations: indices as number[],
    ...((typeof key === 'number' || typeof key === 'string') && { key }),
  };
}

/** Only this many steps are tested for modifying their state, because computing a key may cost more than a step. */
const GUARDED_STEPS = 1000;

/** Wraps a custom model so that it throws a `TypeError` if it returns an invalid result or modifies a state. */
export function guardModel<S>(model: Model<S>): Model<S> {
  const name = String(model.name);
  for (const method of ['step', 'key'] as const)
    if (typeof model[method] !== 'function')
      throw new TypeError(`the model ${name} has no ${method}() function`);
  let steps = 0;
  return {
    ...model,
    // The optional functions are called as methods of the original model, because they may use `this`.
    ...(model.partition && { partition: (op) => model.partition?.(op) }),
    ...(model.traits && { traits: (op, result) => model.traits?.(op, result) ?? {} }),
    ...(model.viable && { viable: (s, op, result) => model.viable?.(s, op, result) ?? true }),
    step(s, op, result) {
      const key = typeof s === 'object' && steps++ < GUARDED_STEPS ? model.key(s) : undefined;
      const nextState = model.step(s, op, result);
      if (typeof key !== 'object' && key !== undefined && !Object.is(model.key(s), key))
        throw new TypeError(`step() of the model ${name} modified its state: expected a new state`);
      if (nextState instanceof Promise) {
        nextState.catch(() => {});
        throw new TypeError(`step() of the model ${name} must not be async`);
      }
      return nextState;
    },
    key(s) {
      const key: unknown = model.key(s);
      if (typeof key === 'string' || (typeof key === 'number' && !Number.isNaN(key))) return key;
      throw new TypeError(
        `key() of the model ${name} returned ${String(key)}: expected a string or number that identifies the state`,
      );
    },
  };
}
