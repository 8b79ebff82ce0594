/** Runs the steps that interpret the operations of a history from another tool, in the order that they depend on. */
import type { History } from '../../../history/event.ts';
import { roleOf } from '../../../history/conventions/field-roles.ts';
import { isOperation } from '../../../history/conventions/vocabulary.ts';
import { isVersioned } from '../../../history/independent.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { itemsOf } from '../../../history/written.ts';
import { accountForFields, accountForResults, interpretExpectedValues } from './account-fields.ts';
import type { CheckJob } from '../check-types.ts';
import { interpretOutcomes } from './outcomes.ts';
import type { Reading } from '../reading.ts';
import { consume, fieldNames, fieldOf, listOperations } from './recorded-operations.ts';
import { interpretColumn } from './unfamiliar-columns.ts';
import { reportMissingValue } from './uninterpreted-fields.ts';
import { interpretVersions, splitVersions } from './versions.ts';

/** Decides how each operation ended. This precedes normalization, which joins statements into transactions. */
export function withOutcomes(
  history: History,
  job: CheckJob,
  reading: Reading,
  isCustom: boolean,
): History {
  const { hasDetails, hasRareField, names } = surveyEvents(history.events);
  if (!hasDetails && ![...names].some((f) => /acquire|lock/i.test(f))) return history;
  const operations = listOperations(history);
  for (const name of isCustom ? [] : fieldNames(operations, 'status'))
    if (reportMissingValue(operations, name, (op) => fieldOf(op, name), reading))
      consume(operations, name);
  interpretOutcomes(operations, job, reading, isCustom);
  const mayBeJoined = hasRareField && history.events.some((event) => 'txn' in event);
  if (!isCustom)
    accountForFields(
      operations,
      reading,
      (name) => !mayBeJoined && /version|expected/.test(roleOf(name) ?? ''),
    );
  return changed(history);
}

/** Interprets conditions and results, which requires the keys. Returns the plausible models if there are versions. */
export function withConditions(
  recorded: History,
  job: CheckJob,
  reading: Reading,
  annotations: Iterable<string> = [],
): { history: History; models?: string[] | undefined } {
  let history = recorded;
  for (const name of annotations) {
    interpretColumn(listOperations(history), name, reading, true);
    history = changed(history);
  }
  const hasPairs = isVersioned(history.events);
  if (!hasPairs && !surveyEvents(history.events).hasDetails)
    return { history: withoutPredicateReads(history, reading) };
  const operations = listOperations(history);
  if (hasPairs) splitVersions(operations);
  // Other operations belong to a property, such as `watch`, which gives the results its own meaning.
  const isModeled = operations.every(({ f }) => f === 'create' || isOperation(f));
  if (isModeled && job.request.checkers?.includes('unique-ids') !== true)
    accountForResults(operations, reading);
  const isRegister =
    job.request.checkers === undefined || job.request.checkers.includes('linearizable');
  const mayHaveVersions =
    isRegister && (job.model === undefined || /^(?:versioned|revision)-/.test(job.model));
  const hasVersions = fieldNames(operations, 'version').length > 0;
  const models =
    mayHaveVersions && hasVersions
      ? interpretVersions(listOperations(changed(history)), reading)
      : undefined;
  interpretExpectedValues(operations, reading);
  // Jepsen's own checkers disregard the versions in pairs, and so does a model or checker that the user names.
  if (mayHaveVersions || !hasPairs) accountForFields(operations, reading);
  for (const event of history.events)
    if (event.fields !== undefined) Object.assign(event, { fields: undefined });
  return { history: withoutPredicateReads(changed(history), reading), models };
}

/** Removes the micro-operations that have an unknown name, no argument and a result, except predicate reads of registers. */
function withoutPredicateReads(history: History, reading: Reading): History {
  const { microNames } = surveyEvents(history.events);
  const unknown = new Set([...microNames].filter((f) => !/^(?:r|w|append|send|poll|)$/.test(f)));
  if (unknown.size === 0 || (microNames.has('rp') && !microNames.has('append'))) return history;
  const reads = new Set<string>();
  for (const { type, value } of history.events)
    for (const [f, , item = null] of itemsOf(value).map(itemsOf)) {
      if (item !== null && type === 'invoke') unknown.delete(f as string);
      if (item !== null && unknown.has(f as string)) reads.add(f as string);
    }
  if (reads.size === 0) return history;
  reading.gaps.push(`the micro-operation ${[...reads].join(', ')} is not checked.`);
  const events = history.events.map((event) =>
    event.f === 'txn' && Array.isArray(event.value)
      ? {
          ...event,
          value: itemsOf(event.value).filter((micro) => !reads.has(itemsOf(micro)[0] as string)),
        }
      : event,
  );
  return { ...history, events };
}

/** The survey of a list of events is cached, so events that were modified in place need a new list. */
function changed(history: History): History {
  return { ...history, events: [...history.events] };
}
