/** Interprets a history from another tool in one reading, and chooses what it is checked for. */
import { given } from '../../../base/given.ts';
import { isNilRead } from '../../../history/conventions/value-forms.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { isMaelstromRun } from '../../../history/maelstrom-run.ts';
import { requestedCheckers } from '../../check-names.ts';
import type { CheckJob } from '../check-types.ts';
import { mayStartAtZero, observesZero } from '../initial-values.ts';
import {
  applyInitialValues,
  chooseNilRead,
  getKeyOptions,
  type Interpretation,
  isRaw,
  withCausalModel,
} from '../interpretation.ts';
import { selectModels, selectWorkload } from '../logged-options.ts';
import type { Reading } from '../reading.ts';
import { withRawChecker } from './default-checkers.ts';
import { chooseFinalCounts } from './final-counts.ts';
import { withConditions, withOutcomes } from './interpret-operations.ts';
import { accountForMicroFields } from './micro-fields.ts';
import { accountForOuterFields, listOuterFields } from './outer-fields.ts';
import { type NormalizedHistory, normalizeHistory } from './normalize-history.ts';
import { normalizeOperations } from './normalize-operations.ts';
import { chooseReadArguments } from './read-arguments.ts';
import { chooseSetOrder, readsSets } from './unordered-reads.ts';
import { chooseCheck, chooseZero, forModel } from './plausible-checks.ts';

interface Operations extends NormalizedHistory, Pick<Interpretation, 'initial' | 'initials'> {
  /** The plausible models, if the operations carry versions. */
  readonly models: readonly string[] | undefined;
  /** Whether the checkers or the user's code receive the operations without further interpretation. */
  readonly isLiteral: boolean;
}

export function importForCheck(read: ReadHistory, job: CheckJob, reading: Reading): Interpretation {
  const hasSets = readsSets(read.history);
  const interpreted = interpretOperations(read, job, reading);
  const operations =
    read.isTextForm === true && !interpreted.isLiteral
      ? { ...interpreted, history: chooseFinalCounts(interpreted.history, job, reading) }
      : interpreted;
  const { initial, initials, split, isLiteral } = operations;
  const { names } = surveyEvents(operations.history.events);
  const { model, request } = selectCheck(operations, job, reading);
  let history = forModel(operations.history, model);
  if (read.isTextForm === true && names.has('subscribe'))
    history = { ...history, header: { ...history.header, omitsRebalances: true } };
  if (hasSets && !isLiteral)
    history = chooseSetOrder(history, reading, !isCheckNamed(job, history));
  const nilRead = request.nilRead ?? chooseNilRead(history, operations.nilRead, reading);
  if (nilRead === 'any' && names.has('add')) history = withoutNilReads(history);
  const mayBeZero =
    !isLiteral &&
    initials === undefined &&
    mayStartAtZero(read, { initial }) &&
    (!names.has('add') || (names.has('write') && readsZeroWithoutAdd(history)));
  const start = mayBeZero ? chooseZero(history, reading) : { history, initial };
  const notes = [...read.notes, ...operations.notes];
  return { ...start, initial: start.initial, initials, model, request, nilRead, split, notes };
}

/** Normalizes the names and the values, and then chooses the checker that they imply. */
export function interpretOperations(
  read: ReadHistory,
  job: CheckJob,
  reading: Reading,
): Operations {
  const { model } = job;
  const options = {
    ...getKeyOptions(job, reading),
    model,
    keepsTypes: isMaelstromRun(job.path),
    reading,
    initial: job.initials ?? job.request.initial,
  };
  const outerFields = listOuterFields(read);
  const raw = withRawChecker(accountForMicroFields(read.history, reading), job);
  const keepsValues = isRaw(job, raw.history);
  const isCustom = options.custom !== undefined;
  const normalized = keepsValues
    ? { history: raw.history, split: false, nilRead: read.nilRead, notes: [raw.note ?? []].flat() }
    : normalizeHistory(
        { ...read, history: withOutcomes(raw.history, job, reading, isCustom) },
        options,
      );
  const isLiteral = keepsValues || isCustom;
  const { history: conditioned, models } = isLiteral
    ? { history: normalized.history, models: undefined }
    : withConditions(normalized.history, job, reading, read.annotations);
  // With `--independent no`, the user states that every read returns the one object.
  const readsWholeObject = isLiteral || job.independent === 'no' || isCheckNamed(job, conditioned);
  const history = readsWholeObject ? conditioned : chooseReadArguments(conditioned, reading);
  const outer = accountForOuterFields(outerFields, history, job, reading);
  const initialized = applyInitialValues(outer.job, outer.history, false);
  const chosen =
    keepsValues || options.custom === 'model'
      ? { history: initialized.history, notes: [] }
      : normalizeOperations(initialized.history, job, reading);
  // The `--model` flag overrides the checkers that the operations imply.
  const header = model === undefined ? chosen.history.header : ({ hermes: 1 } as const);
  // The checkers of counters, and the output of a conversion, take the initial value from the header.
  const { initial } = initialized;
  const selected: History = { ...chosen.history, header: { ...header, ...given({ initial }) } };
  const notes = [...normalized.notes, ...outer.notes, ...initialized.notes, ...chosen.notes];
  return { ...normalized, ...initialized, history: selected, notes, models, isLiteral };
}

/** Returns whether the flags or the file state what kind of object the operations access. */
function isCheckNamed({ model, request }: CheckJob, { header }: History): boolean {
  return [model, request.checkers, requestedCheckers(header)].some((each) => each !== undefined);
}

/** Lets the reading choose the model or the checker, unless the flags or the operations determine it. */
function selectCheck(
  { history, models, isLiteral }: Operations,
  job: CheckJob,
  reading: Reading,
): Pick<Interpretation, 'model' | 'request'> {
  const request = withCausalModel(job.request, history);
  const isLogged =
    surveyEvents(history.events).names.has('txn') &&
    (selectWorkload(job) !== undefined || selectModels(job) !== undefined);
  const isOpen =
    !isLiteral &&
    !isLogged &&
    job.model === undefined &&
    request.consistencyModels === undefined &&
    requestedCheckers(history.header) === undefined &&
    (request.checkers === undefined || request.checkers.includes('linearizable'));
  if (!isOpen) return { model: job.model, request };
  const { model, checkers } = chooseCheck(history, reading, models, request.checkers === undefined);
  return { model, request: checkers === undefined ? request : { ...request, checkers } };
}

/** Marks the reads of nil as failed, for the property checkers, which would take them for empty results. */
function withoutNilReads(history: History): History {
  const events = history.events.map((event): HistoryEvent =>
    isNilRead(event) ? { ...event, type: 'fail' } : event,
  );
  return { ...history, events };
}

/** Returns whether 0 was observed on a key without an `add`. On such a key, 0 and nil are different values. */
function readsZeroWithoutAdd({ events }: History): boolean {
  const counters = new Set(events.flatMap(({ f, key }) => (f === 'add' ? [key] : [])));
  return events.some((event) => observesZero(event) && !counters.has(event.key));
}
