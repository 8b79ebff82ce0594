/**
 * Checks a key on which some clients have an order that real time does not show (`tiedClient`). The usual algorithms ignore
 * that order. Their conflicts therefore hold, but a linearization that violates it calls for the search in `client-order.ts`.
 */
import { joinList } from '../../../base/format.ts';
import type { Call } from '../../calls.ts';
import type { Model } from '../../checker.ts';
import { builtInModel } from '../../models/models.ts';
import type { Limits } from '../../verdict.ts';
import { type KeyResult, type KeyTask, checkByFastRules, checkKey } from '../check-key.ts';
import { searchClientOrders } from './client-order.ts';
import { confirmInvalid } from '../confirm.ts';
import { type Conflict, type SearchResult, conflictRows } from '../conflict.ts';
import { type Evidence, plainEvidence, standaloneEvidence } from '../evidence-parts.ts';
import { describeOperation } from '../explain-conflict.ts';
import { shrinkByModel } from '../shrink-by-model.ts';
import { shrink } from '../shrink.ts';
import { verifyLinearization } from '../verify.ts';

export function checkTiedKey(task: KeyTask): KeyResult {
  const { calls, kind, model } = task;
  // The searches that ignore the order are slow if many operations share a tick, so they are the last resort.
  const fast = checkByFastRules({ ...task, verdictOnly: false });
  if (fast?.result.type === 'invalid') return checkKey(task);
  const hint = fast?.result.type === 'valid' ? fast.result.order : undefined;
  const isOrdered = hint !== undefined && verifyLinearization(calls, hint, model) === undefined;
  let result: SearchResult = isOrdered ? { type: 'valid', order: hint } : searchClientOrders(task);
  // The order of a list's updates shows only in later reads, which the first linearization already agrees with.
  if (result.type === 'undecided' && hint !== undefined) result = searchClientOrders(task, hint);
  if (result.type === 'undecided' && hint === undefined) {
    const relaxed = checkKey(task);
    if (relaxed.result.type === 'invalid') return relaxed;
  }
  if (result.type !== 'valid' || kind === undefined) return { by: 'client-order', result };
  // The self-check tests the fast algorithm if there is one, because a pass needs its consent.
  const check = (part: readonly Call[], limits: Limits): SearchResult => {
    const other = { ...task, calls: part, model: selectModel(task, part), limits };
    const found = hint === undefined ? undefined : checkByFastRules(other)?.result;
    return found?.type === 'invalid' ? found : searchClientOrders(other);
  };
  const algorithm =
    hint === undefined || fast === undefined ? { by: 'client-order' as const } : fast;
  return { ...algorithm, result, modelCheck: { calls, kind, check } };
}

/** A built-in model looks ahead, and must not draw on operations that a part of the history omits. */
function selectModel({ kind, model, initial }: KeyTask, part: readonly Call[]): Model<unknown> {
  return kind === undefined || kind === 'register' ? model : builtInModel(kind, part, initial);
}

const SHRINK_TRIALS = 200;
const SHRINK_STEPS = 5000;

export function evidenceFromClientOrder(task: KeyTask, conflict: Conflict): Evidence {
  const { calls, kind, initial } = task;
  const check = (part: readonly Call[]): SearchResult => {
    const limits = { steps: SHRINK_STEPS };
    return searchClientOrders({ ...task, calls: part, model: selectModel(task, part), limits });
  };
  const always = Array.isArray(initial) && kind !== 'multi-register' ? initial : [];
  const shrunk =
    kind === 'register'
      ? shrink(calls, conflictRows(conflict), check, SHRINK_TRIALS)
      : shrinkByModel(calls, conflict, { kind, model: task.model, always, check });
  const models = [selectModel(task, [])];
  return shrunk === undefined
    ? plainEvidence(task, conflict)
    : standaloneEvidence(task, { ...shrunk, models }, confirmInvalid(shrunk.calls, models, true));
}

/** The diagram of the evidence shows the operations of a client within one tick as concurrent, so the text must give their order. */
export function describeClientOrders(calls: readonly Call[]): string[] {
  const inOrder = calls.toSorted((a, b) => a.call - b.call);
  return [...Map.groupBy(inOrder, ({ invoke }) => invoke.tiedClient)]
    .filter(([client, own]) => client !== undefined && own.length > 1)
    .map(
      ([client, own]) =>
        `Client ${client} ran ${joinList(own.map(describeOperation))} in this order.`,
    );
}
