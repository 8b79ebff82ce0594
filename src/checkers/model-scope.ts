/**
 * A custom model without `partition` receives the operations of all keys. Its author may have meant that, or may have
 * described a single key, so an anomaly counts only if it does not depend on which.
 */
import type { Op } from '../base/operation.ts';
import type { History } from '../history/event.ts';
import type { Model } from './checker.ts';
import { guardModel } from './custom-code.ts';
import { type LinearizableRequest, checkLinearizability } from './linearizable.ts';
import type { Invalid, Verdict } from './verdict.ts';

/** Checks linearizability, and checks each key again if the scope of a custom model is in doubt. */
export function checkInEitherScope(history: History, request: LinearizableRequest): Verdict {
  const { model, independent, onProgress } = request;
  const isGlobal = typeof model === 'object' && model.partition === undefined;
  if (!isGlobal || independent !== undefined || !hasSeveralKeys(history))
    return checkLinearizability(history, request);
  // An anomaly must not become the verdict if the second check reaches the time limit.
  const tentative: LinearizableRequest = {
    ...request,
    onProgress: onProgress && (({ found: _, ...progress }) => onProgress(progress)),
  };
  const whole = checkLinearizability(history, tentative);
  if (whole.valid !== false) return whole;
  let readsKey = false;
  const perKey = checkLinearizability(history, {
    ...tentative,
    model: watchKey(model, () => (readsKey = true)),
    // Another thread could not report that it has read a key.
    shareKeys: undefined,
    independent: true,
    verdictOnly: true,
  });
  return readsKey ? whole : combine(whole, perKey, model.name);
}

function hasSeveralKeys({ events }: History): boolean {
  const first = events.find(({ key }) => key !== undefined)?.key;
  return events.some(({ key }) => key !== undefined && key !== first);
}

/** Returns a model that calls `onRead` whenever a step reads the key of an operation. */
function watchKey(model: Model, onRead: () => void): Model {
  const watched = (op: Op): Op => ({
    ...op,
    get key() {
      onRead();
      return op.key;
    },
  });
  return { ...guardModel(model), step: (s, op, result) => model.step(s, watched(op), result) };
}

function combine({ anomalies, ...whole }: Invalid, perKey: Verdict, name: string): Verdict {
  if (perKey.valid === false) {
    const note = `The model ${name} was applied to all keys together, but the history is also invalid if each key is checked separately, as with --independent yes.`;
    return {
      ...whole,
      anomalies: anomalies.map((each) => ({ ...each, why: `${each.why} ${note}` })),
    };
  }
  return {
    ...whole,
    keys: perKey.keys,
    valid: 'unknown',
    reason: 'ambiguous',
    why: `The history is invalid if the model ${name} describes all keys together, but the model never reads op.key, and ${perKey.valid === true ? 'every key is valid' : 'no key was found invalid'} on its own. Use --independent yes to check each key separately, or --independent no if the keys share one state. In code, set the option independent or give the model a partition().`,
  };
}
