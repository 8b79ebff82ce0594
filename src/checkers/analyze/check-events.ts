/**
 * The general pipeline for checking a file. It represents events as objects and supports all checkers and models,
 * including custom ones.
 */
import { isCustomName, needsRawValues, requestedCheckers } from '../check-names.ts';
import { type CheckRequest, checkHistory, joinVerdicts } from '../check.ts';
import type { CheckProgress } from '../linearizable.ts';
import { inferModel } from '../models/infer.ts';
import { OPERATIONS } from '../models/models.ts';
import type { Verdict } from '../verdict.ts';
import type { CheckSettings } from '../walk-anomaly.ts';
import { didYouMean } from '../../base/nearest.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { normalizeHistory } from './import/normalize-history.ts';
import type { History, HistoryEvent, HistoryHeader } from '../../history/event.ts';
import { withInitialWrites } from '../../history/initial-writes.ts';
import { DEFAULT_CHECKER_NOTE } from '../../history/import/normalize/default-checkers.ts';
import { withEmptyDequeues } from '../../history/conventions/empty-dequeues.ts';
import { withAdditions, withKnownNames } from './import/known-names.ts';
import { type ReadOptions, readHistory } from '../../history/read.ts';
import { mayStartAtZero, resolveInitialValues } from './initial-values.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { addPossibleStates } from './possible-states.ts';
import { withConditions, withOutcomes } from './import/interpret-operations.ts';
import { chooseCheck, chooseZero, forModel } from './import/plausible-checks.ts';
import { type Reading, checkReadings } from './reading.ts';
import { describeReading, interpretationNotes, withoutOrder } from './interpretation-notes.ts';
import { evidenceOf } from './verdict-document.ts';
import { isPath, loadCustomChecks, locateException } from './user-modules.ts';
import { surveyEvents } from '../../history/survey.ts';
import type { ModelHelpers } from './model-helpers.ts';
import type { Helpers } from './parallel-keys.ts';

/** Checks every plausible reading of the history. Throws a `UserError` for invalid input. */
export async function checkEvents(
  job: CheckJob,
  onProgress: OnProgress,
  threads?: Helpers,
): Promise<CheckResult> {
  const { model = '' } = job;
  const helpers = isPath(model) ? await threads?.forModel?.(model) : undefined;
  try {
    return await checkReadings(job.assumptions, (reading) =>
      checkReading(job, reading, onProgress, helpers),
    );
  } finally {
    await helpers?.close();
  }
}

type OnProgress = (progress: CheckProgress) => void;

async function checkReading(
  job: CheckJob,
  reading: Reading,
  report: OnProgress,
  helpers: ModelHelpers | undefined,
): Promise<CheckResult> {
  const { verdictOnly } = job;
  const { history, notes, checkSettings, initials, request, summary } = await prepareHistory(
    job,
    reading,
    (read, of) => report({ done: 0, of: 0, read: read / of }),
  );
  // An anomaly under one of several readings must not become the verdict if the check then reaches its time limit.
  const onProgress: OnProgress = ({ found, ...progress }) =>
    report({ ...progress, ...(found && reading.choices.size === 0 && { found }) });
  const custom = await Promise.all(
    (job.customCheckers ?? []).map((path) => loadCustomChecks(path, 'checker')),
  );
  const logVerdicts =
    request.logPatterns === undefined
      ? []
      : await (await import('./node-logs.ts')).checkNodeLogs(job.path, request.logPatterns);
  const startTime = performance.now();
  const checkRequest: CheckRequest = {
    ...request,
    ...checkSettings,
    initials,
    verdictOnly,
    onProgress,
    locateException,
    shareKeys: helpers?.shareKeys,
    customCheckers: custom.flatMap(({ customCheckers }) => customCheckers),
    independent: { yes: true, no: false, auto: undefined }[job.independent ?? 'auto'],
  };
  const combinedVerdict = joinVerdicts([checkHistory(history, checkRequest), ...logVerdicts]);
  const checkMs = performance.now() - startTime;
  const verdict =
    verdictOnly === true
      ? combinedVerdict
      : addPossibleStates(combinedVerdict, history, checkSettings);
  return {
    verdict: withoutOrder({ ...verdict, checkMs, ...(helpers && { workers: helpers.threads }) }),
    notes: [...notes, ...custom.flatMap(({ warnings }) => warnings)],
    reading: summary,
    shown: selectEvidence(history, verdict),
  };
}

/**
 * Reads and normalizes the history, and resolves the settings for the check. Throws a `UserError` for invalid input.
 */
export async function prepareHistory(
  job: CheckJob,
  reading: Reading,
  onRead?: ReadOptions['onRead'],
): Promise<
  Pick<CheckResult, 'notes'> &
    Pick<CheckJob, 'initials' | 'request'> & {
      history: History;
      checkSettings: CheckSettings;
      summary: string | undefined;
    }
> {
  const { path, model, independent, map, timedOut } = job;
  let { request } = job;
  const read = await readHistory(path, { map, timedOut, onRead, ...orderChoices(reading) });
  const { hasHeader, external } = read;
  const isCustomModel = model !== undefined && isPath(model);
  const custom = isCustomModel ? 'model' : job.customCheckers?.length ? 'checker' : undefined;
  const isRaw =
    model === undefined &&
    needsRawValues(request.checkers ?? requestedCheckers(read.history.header));
  const normalized = isRaw
    ? { history: read.history, split: false, nilRead: read.nilRead, notes: [] }
    : normalizeHistory(
        hasHeader
          ? read
          : { ...read, history: withOutcomes(read.history, job, reading, custom !== undefined) },
        {
          independent,
          model,
          custom,
          choosePairs: () =>
            reading.choose({
              id: 'independent',
              answers: ['no', 'yes'],
              isStrictFirst: true,
              flag: (answer) => `--independent ${answer}`,
            }),
          initial: job.initials ?? request.initial,
        },
      );
  const isLiteral = hasHeader || isRaw || custom !== undefined;
  const { history: normalizedHistory, models } = isLiteral
    ? { ...normalized, models: undefined }
    : withConditions(normalized.history, job, reading, read.annotations);
  const {
    initial,
    initials,
    notes: initialNotes,
  } = resolveInitialValues(job, normalizedHistory, hasHeader);
  const initializedHistory =
    initials === undefined
      ? normalizedHistory
      : withInitialWrites(normalizedHistory, initials, model);
  // The `--model` flag overrides the checkers that the header of an external history implies.
  const selectedHistory =
    model === undefined || hasHeader
      ? initializedHistory
      : { ...initializedHistory, header: EMPTY_HEADER };
  const renaming =
    hasHeader || isCustomModel || isRaw ? undefined : normalizeOperations(selectedHistory, model);
  let history = renaming?.history ?? selectedHistory;
  const { names, microNames } = surveyEvents(history.events);
  if (names.has('txn') && microNames.size > 0 && request.checkers?.includes('causal') === true) {
    // The property `causal` applies to single operations, and this model is its counterpart for transactions.
    const checkers = new Set(request.checkers.map((name) => (name === 'causal' ? 'elle' : name)));
    request = {
      ...request,
      checkers: [...checkers],
      consistencyModels: [...(request.consistencyModels ?? []), 'causal-biswas'],
    };
  }
  const isOpen =
    !isLiteral &&
    model === undefined &&
    request.consistencyModels === undefined &&
    requestedCheckers(history.header) === undefined;
  const choice =
    isOpen && (request.checkers === undefined || request.checkers.includes('linearizable'))
      ? chooseCheck(history, reading, models, request.checkers === undefined)
      : {};
  if (choice.checkers !== undefined) request = { ...request, checkers: choice.checkers };
  if (!hasHeader) history = forModel(history, model ?? choice.model);
  const checkers = request.checkers ?? requestedCheckers(history.header);
  const nilRead = request.nilRead ?? chooseNilRead(history, normalized.nilRead, reading);
  if (nilRead === 'any' && names.has('add') && !hasHeader) history = withoutNilReads(history);
  const mayBeZero =
    !isLiteral && initials === undefined && mayStartAtZero(read, { initial }) && !names.has('add');
  const start = mayBeZero ? chooseZero(history, reading) : { history, initial };
  history = start.history;
  const settings = { nilRead, failedCas: request.failedCas, initial: start.initial };
  const isNilReadInferred = external && request.nilRead === undefined;
  const isOverridden = model !== undefined || job.request.checkers !== undefined;
  const modelChoice =
    modelOfReadableKeys(history, { ...request, ...settings }, model, checkers) ??
    (await chooseModel(history, model ?? choice.model, checkers));
  const checkName =
    typeof modelChoice.model === 'object'
      ? modelChoice.model.name
      : (modelChoice.model ?? checkers?.[0] ?? 'a history');
  return {
    history,
    initials,
    request,
    summary: hasHeader
      ? undefined
      : describeReading(checkName, surveyEvents(history.events).names, reading.facts),
    notes: [
      ...read.notes.filter((note) => !isOverridden || !note.endsWith(DEFAULT_CHECKER_NOTE)),
      ...normalized.notes,
      ...initialNotes,
      ...(renaming?.notes ?? []),
      ...interpretationNotes(
        normalized.split,
        nilRead,
        surveyEvents(history.events).nilReads,
        isNilReadInferred,
      ),
      ...modelChoice.notes,
    ],
    checkSettings: {
      ...settings,
      ...(modelChoice.model !== undefined && { model: modelChoice.model }),
    },
  };
}

/** Returns the options with which the reader leaves the order of events to a reading. */
export function orderChoices(reading: Reading): Pick<ReadOptions, 'chooseOrder' | 'chooseTies'> {
  return {
    chooseOrder: () => reading.choose({ id: 'order', answers: ['lines', 'time'] }),
    chooseTies: (answers) =>
      reading.choose({
        id: 'ties',
        answers,
        allowed: ['overlap', 'sequential'],
        stricter: ['sequential'],
      }),
  };
}

/**
 * Only Knossos's registers let nil match any value. From a set, a list or a counter, nil means either that it was empty
 * or that the client recorded no result.
 */
function chooseNilRead(
  { events }: History,
  byFormat: 'any' | 'unset',
  reading: Reading,
): 'any' | 'unset' {
  const { names, nilReads } = surveyEvents(events);
  if (byFormat === 'unset' || !(names.has('add') || names.has('append'))) return byFormat;
  const answers = nilReads === 0 ? (['unset'] as const) : (['unset', 'any'] as const);
  return reading.choose({
    id: 'nil-read',
    answers,
    isStrictFirst: true,
    flag: (answer) => `--nil-read ${answer}`,
  });
}

/** Marks the reads of nil as failed, for the property checkers, which would take them for empty results. */
function withoutNilReads(history: History): History {
  const events = history.events.map((event): HistoryEvent =>
    event.type === 'ok' && event.f === 'read' && event.value === null
      ? { ...event, type: 'fail' }
      : event,
  );
  return { ...history, events };
}

/** Renames operations to the names that the models use, and returns notes about the changes. */
export function normalizeOperations(
  history: History,
  model?: string,
): { readonly history: History; readonly notes: readonly string[] } {
  const notes: string[] = [];
  let normalized = history;
  for (const step of [standardizeNames, withAdditions, withEmptyDequeues]) {
    const conversion = step(normalized, model);
    normalized = conversion?.history ?? normalized;
    if (conversion !== undefined) notes.push(conversion.note);
  }
  return { history: normalized, notes };
}

/**
 * Renames operations to the standard names that the models use. Returns undefined if all names are already standard or
 * if some name is unrecognized.
 */
function standardizeNames(
  history: History,
  model = 'append-kv',
): ReturnType<typeof withKnownNames> {
  const { names, hasOtherValue } = surveyEvents(history.events);
  const isKnown = (f: string): boolean => KNOWN_OPERATIONS.has(f);
  // A history that only puts, gets and appends strings uses the `append-kv` model, which keeps those names.
  const usesStringOperations =
    model === 'append-kv' && !hasOtherValue && [...names].every((f) => STRING_OPERATIONS.has(f));
  const areNamesStandard = [...names].every(
    (f) => isKnown(f) && (usesStringOperations || (f !== 'get' && f !== 'put')),
  );
  return areNamesStandard ? undefined : withKnownNames(history, isKnown);
}

const KNOWN_OPERATIONS = new Set(Object.values(OPERATIONS).flat());
const STRING_OPERATIONS = new Set(OPERATIONS.text);

const EMPTY_HEADER: HistoryHeader = { hermes: 1 };

/**
 * Selects the model from the flag, the history's header or the operations, in that order. Returns no model if none of
 * the requested checkers uses one. Only the flag can load a model from a file.
 */
async function chooseModel(
  history: History,
  flag: string | undefined,
  checkers: readonly string[] = MODEL_BASED_CHECKERS,
): Promise<{ model?: CheckRequest['model']; notes: readonly string[] }> {
  if (flag !== undefined && isPath(flag)) {
    const { model, warnings } = await loadCustomChecks(flag, 'model');
    return { model, notes: warnings };
  }
  if (history.events.length === 0 || (flag === undefined && isCustomName(history.header.model)))
    return { notes: [] };
  if (flag === undefined && !checkers.some((name) => MODEL_BASED_CHECKERS.includes(name)))
    return { notes: [] };
  const inference = inferModel(history.events, flag ?? history.header.model);
  if ('why' in inference)
    throw new UserError(
      `${inference.why}.`,
      `${didYouMean(flag, inference.candidates)}Choose a model with --model: ${inference.candidates.join(', ')}, or a custom one such as --model ./mine.ts.${inference.alternative === undefined ? '' : ` Alternatively, try --${inference.alternative[0]} ${shellQuote(inference.alternative[1])}.`}`,
    );
  const { model, how: reason } = inference;
  return { model, notes: reason === 'named' ? [] : [`model: ${model} (${reason})`] };
}

/**
 * Selects a model for a history with operations that no model supports, provided that the keys without such operations
 * are invalid under it. Otherwise, it is more useful to ask the user what those operations mean.
 */
function modelOfReadableKeys(
  history: History,
  request: CheckRequest,
  flag: string | undefined,
  checkers: readonly string[] = MODEL_BASED_CHECKERS,
): { model: string; notes: readonly string[] } | undefined {
  if ((flag ?? history.header.model) !== undefined || !checkers.includes('linearizable'))
    return undefined;
  if ([...surveyEvents(history.events).names].every((f) => KNOWN_OPERATIONS.has(f)))
    return undefined;
  const unreadableKeys = new Set(
    history.events.filter(({ f }) => !KNOWN_OPERATIONS.has(f)).map(({ key }) => key),
  );
  if (unreadableKeys.has(undefined)) return undefined;
  const supportedHistory = {
    ...history,
    events: history.events.filter(({ key }) => !unreadableKeys.has(key)),
  };
  const inference = inferModel(supportedHistory.events, undefined);
  // Operations that still need renaming or converting would be misinterpreted.
  if ('why' in inference || normalizeOperations(supportedHistory).history !== supportedHistory)
    return undefined;
  const { model } = inference;
  const { valid } = checkHistory(supportedHistory, {
    ...request,
    model,
    checkers: ['linearizable'],
    verdictOnly: true,
  });
  const notes = [`model: ${model} (inferred from the keys whose operations are all supported)`];
  return valid === false ? { model, notes } : undefined;
}

const MODEL_BASED_CHECKERS: readonly string[] = ['linearizable', 'linearizable-updates', 'elle'];

/** Returns the part of the history that a report shows: the faults and the operations that the verdict refers to. */
function selectEvidence({ header, events, nemesis }: History, verdict: Verdict): History {
  const evidence = verdict.valid === false ? evidenceOf(verdict.anomalies, events) : [];
  return { header, events: evidence, nemesis };
}
