/**
 * The general pipeline for checking a file. It represents events as objects and supports all checkers and models,
 * including custom ones.
 */
import { needsRawValues, requestedCheckers } from '../check-names.ts';
import { type CheckRequest, checkHistory, joinVerdicts } from '../check.ts';
import type { CheckProgress } from '../linearizable.ts';
import { inferModel } from '../models/infer.ts';
import { OPERATIONS } from '../models/models.ts';
import { runCustomChecker } from '../custom-code.ts';
import type { Verdict } from '../verdict.ts';
import type { CheckSettings } from '../walk-anomaly.ts';
import { didYouMean } from '../../base/nearest.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { normalizeHistory } from '../../history/normalize/normalize-history.ts';
import type { History, HistoryHeader } from '../../history/event.ts';
import { withInitialWrites } from '../../history/initial-writes.ts';
import { DEFAULT_CHECKER_NOTE } from '../../history/normalize/default-checkers.ts';
import { withEmptyDequeues } from '../../history/normalize/empty-dequeues.ts';
import {
  withAdditions,
  withFailedLocks,
  withKnownNames,
} from '../../history/normalize/known-names.ts';
import { type ReadOptions, readHistory } from '../../history/read.ts';
import { resolveInitialValues } from './initial-values.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { addPossibleStates } from './possible-states.ts';
import { assumptionNotes, interpretationNotes, withoutOrder } from './interpretation-notes.ts';
import { evidenceOf } from './verdict-document.ts';
import { isPath, loadChecker, loadModel } from './user-modules.ts';
import { surveyEvents } from '../../history/survey.ts';

/** Reads and checks the history. Throws a `UserError` for invalid input. */
export async function checkEvents(
  job: CheckJob,
  onProgress: (progress: CheckProgress) => void,
): Promise<CheckResult> {
  const { request, verdictOnly } = job;
  const {
    history,
    notes,
    checkSettings,
    initials,
    queueModel: selectedQueueModel,
  } = await prepareHistory(job, (read, of) => onProgress({ done: 0, of: 0, read: read / of }));
  const custom = await Promise.all((job.customCheckers ?? []).map(loadChecker));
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
  };
  const builtInVerdicts =
    request.checkers?.length === 0 ? [] : [checkHistory(history, checkRequest)];
  const combinedVerdict = joinVerdicts([
    ...builtInVerdicts,
    ...custom.map(({ value }) => runCustomChecker(value, history, request.limits)),
    ...logVerdicts,
  ]);
  const checkMs = performance.now() - startTime;
  const isModelInferred = (job.model ?? history.header.model ?? request.checkers) === undefined;
  const verdict =
    verdictOnly === true
      ? combinedVerdict
      : addPossibleStates(combinedVerdict, history, checkSettings);
  return {
    verdict: withoutOrder({ ...verdict, checkMs }),
    notes: [
      ...notes,
      ...(isModelInferred ? assumptionNotes(checkSettings.model, history, verdict) : []),
    ],
    ...(selectedQueueModel !== undefined && { queueModel: selectedQueueModel }),
    shown: selectEvidence(history, verdict),
  };
}

/**
 * Reads and normalizes the history, and resolves the settings for the check. Throws a `UserError` for invalid input.
 */
export async function prepareHistory(
  job: CheckJob,
  onRead?: ReadOptions['onRead'],
): Promise<
  Pick<CheckResult, 'notes' | 'queueModel'> &
    Pick<CheckJob, 'initials'> & { history: History; checkSettings: CheckSettings }
> {
  const { path, request, model, independent, map, timedOut } = job;
  const read = await readHistory(path, { map, timedOut, onRead });
  const { hasHeader, external } = read;
  const isCustomModel = model !== undefined && isPath(model);
  const custom = isCustomModel ? 'model' : job.customCheckers?.length ? 'checker' : undefined;
  const isRaw =
    model === undefined &&
    needsRawValues(request.checkers ?? requestedCheckers(read.history.header));
  const normalized = isRaw
    ? { history: read.history, split: false, nilRead: read.nilRead, notes: [] }
    : normalizeHistory(read, {
        independent,
        model,
        custom,
        initial: job.initials ?? request.initial,
      });
  const { history: normalizedHistory, split } = normalized;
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
  const history = renaming?.history ?? selectedHistory;
  const nilRead = request.nilRead ?? normalized.nilRead;
  const isNilReadInferred = external && request.nilRead === undefined;
  const checkers = request.checkers ?? requestedCheckers(history.header);
  const isOverridden = model !== undefined || request.checkers !== undefined;
  const queue = queueModel(history, request, model ?? history.header.model, checkers);
  const modelChoice =
    queue ??
    modelOfReadableKeys(history, { ...request, nilRead, initial }, model, checkers) ??
    (await chooseModel(history, model, checkers));
  return {
    history,
    initials,
    queueModel: queue?.model,
    notes: [
      ...read.notes.filter((note) => !isOverridden || !note.endsWith(DEFAULT_CHECKER_NOTE)),
      ...normalized.notes,
      ...initialNotes,
      ...(renaming?.notes ?? []),
      ...interpretationNotes(
        split,
        nilRead,
        surveyEvents(history.events).nilReads,
        isNilReadInferred,
      ),
      ...modelChoice.notes,
    ],
    checkSettings: {
      nilRead,
      failedCas: request.failedCas,
      initial,
      ...(modelChoice.model !== undefined && { model: modelChoice.model }),
    },
  };
}

/** Renames operations to the names that the models use, and returns notes about the changes. */
export function normalizeOperations(
  history: History,
  model?: string,
): { readonly history: History; readonly notes: readonly string[] } {
  const notes: string[] = [];
  let normalized = history;
  for (const step of [standardizeNames, withAdditions, withFailedLocks, withEmptyDequeues]) {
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
    const { value } = await loadModel(flag);
    return { model: value as CheckRequest['model'], notes: [] };
  }
  if (history.events.length === 0) return { notes: [] };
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
 * Selects a model for a queue whose ordering is unspecified. A valid FIFO queue is valid under both models, and an
 * invalid unordered queue is invalid under both. Returns undefined if the history is not of a queue or if the verdict
 * depends on the model.
 */
function queueModel(
  history: History,
  request: CheckRequest,
  specifiedModel: string | undefined,
  checkers: readonly string[] = MODEL_BASED_CHECKERS,
): { model: string; notes: readonly string[] } | undefined {
  const { events } = history;
  const isQueue =
    events.length > 0 &&
    [...surveyEvents(events).names].every((f) => /^(?:enqueue|dequeue)$/.test(f));
  if (specifiedModel !== undefined || !isQueue || !checkers.includes('linearizable'))
    return undefined;
  const checkAs = (model: string): Verdict['valid'] =>
    checkHistory(history, { ...request, model, checkers: ['linearizable'], verdictOnly: true })
      .valid;
  const fifoVerdict = checkAs('queue');
  if (fifoVerdict !== false) {
    const reason =
      fifoVerdict === true
        ? 'the history is FIFO, although no ordering was specified'
        : FIFO_ASSUMED_NOTE;
    return { model: 'queue', notes: [`model: queue (${reason})`] };
  }
  return checkAs('unordered-queue') === false
    ? { model: 'unordered-queue', notes: ['model: unordered-queue (invalid in any order)'] }
    : undefined;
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

const FIFO_ASSUMED_NOTE = 'FIFO order is assumed; use --model unordered-queue otherwise';
const MODEL_BASED_CHECKERS: readonly string[] = ['linearizable', 'linearizable-updates', 'elle'];

/** Returns the part of the history that a report shows: the faults and the operations that the verdict refers to. */
function selectEvidence({ header, events, nemesis }: History, verdict: Verdict): History {
  const evidence = verdict.valid === false ? evidenceOf(verdict.anomalies, events) : [];
  return { header, events: evidence, nemesis };
}
