/** Reads a history for the general pipeline. Only a history without a hermes header goes through the importer. */
import { unifyForms } from '../../history/conventions/canonical-text.ts';
import { rejectUntimedRegisters } from '../../history/conventions/untimed-order.ts';
import type { History } from '../../history/event.ts';
import type { ReadHistory } from '../../history/history-parser.ts';
import { joinHistories } from '../../history/import/importer.ts';
import { readParts } from '../../history/join-files.ts';
import { type ReadOptions, readHistory } from '../../history/read.ts';
import { surveyEvents } from '../../history/survey.ts';
import { requestedCheckers } from '../check-names.ts';
import type { CheckSettings } from '../walk-anomaly.ts';
import type { CheckJob } from './check-types.ts';
import { chooseModel, modelOfReadableKeys } from './choose-model.ts';
import { accountForOuterFields, completeResults, importForCheck } from './import/importer.ts';
import {
  applyInitialValues,
  assumeLastReadsFinal,
  getKeyOptions,
  type Interpretation,
  isRaw,
  separateKeys,
  withCausalModel,
} from './interpretation.ts';
import { describeReading, interpretationNotes } from './interpretation-notes.ts';
import { selectModels } from './logged-options.ts';
import { readerChoices, type Reading } from './reading.ts';

interface PreparedHistory extends Pick<
  Interpretation,
  'history' | 'initials' | 'request' | 'notes'
> {
  readonly checkSettings: CheckSettings;
  /** How an imported history was understood. */
  readonly summary: string | undefined;
}

/** Reads and normalizes the history, and resolves the settings for the check. Throws a `UserError` for invalid input. */
export async function prepareHistory(
  job: CheckJob,
  reading: Reading,
  onRead?: ReadOptions['onRead'],
): Promise<PreparedHistory> {
  const { path, parts, map, timedOut } = job;
  const options = {
    map,
    timedOut,
    onRead,
    ...readerChoices(reading),
  };
  const recorded =
    parts === undefined
      ? await readHistory(path, options)
      : joinHistories(await readParts(parts, options), options.chooseReading);
  const read = await completeResults(recorded, job);
  const interpretation = read.hasHeader
    ? takeLiterally(read, job, reading)
    : importForCheck(read, job, reading);
  const { history, request, initial, initials, nilRead, split } = interpretation;
  const checkers = request.checkers ?? requestedCheckers(history.header);
  const settings = { nilRead, failedCas: request.failedCas, initial };
  const { model, notes: modelNotes } =
    modelOfReadableKeys(history, { ...request, ...settings }, job.model, checkers) ??
    (await chooseModel(history, interpretation.model, checkers));
  const checkName =
    typeof model === 'object' ? model.name : (model ?? checkers?.[0] ?? 'a history');
  const { names, nilReads } = surveyEvents(history.events);
  const isNilReadInferred = read.external && request.nilRead === undefined;
  return {
    history,
    initials,
    request: {
      ...request,
      consistencyModels: selectModels({ ...job, request }),
      lastReadsFinal:
        assumeLastReadsFinal(names, reading) ??
        (isJepsenSetTest(read, history, request) || undefined),
    },
    summary: read.hasHeader ? undefined : describeReading(checkName, names, reading.facts),
    notes: [
      ...interpretation.notes,
      ...interpretationNotes(split, nilRead, nilReads, isNilReadInferred),
      ...modelNotes,
    ],
    checkSettings: { ...settings, ...(model !== undefined && { model }) },
  };
}

/** Applies the flags to a history with a header, whose operations mean what they say. */
function takeLiterally(read: ReadHistory, job: CheckJob, reading: Reading): Interpretation {
  const normalized = isRaw(job, read.history)
    ? { history: read.history, split: false, notes: [] }
    : normalizeValues(read.history, job, reading);
  // Only a header that a reader has supplied, as for dbcop, can have fields beside it.
  const outer = accountForOuterFields(read.outerFields ?? [], normalized.history, job, reading);
  const { history, initial, initials, notes } = applyInitialValues(outer.job, outer.history, true);
  return {
    history,
    initial,
    initials,
    model: job.model,
    request: withCausalModel(job.request, history),
    nilRead: job.request.nilRead ?? read.nilRead,
    split: normalized.split,
    notes: [...read.notes, ...normalized.notes, ...outer.notes, ...notes],
  };
}

function normalizeValues(
  history: History,
  job: CheckJob,
  reading: Reading,
): Pick<Interpretation, 'history' | 'split' | 'notes'> {
  const { mayBeAmbiguous, hasRareField } = surveyEvents(history.events);
  const options = getKeyOptions(job, reading);
  const split = separateKeys(history, options);
  if (options.custom !== 'checker') rejectUntimedRegisters(history, job.model);
  const canonical =
    mayBeAmbiguous || hasRareField ? unifyForms(history, true) : { history, notes: [] };
  return { ...canonical, split };
}

/** Jepsen's `set` checker is defined on adds that are followed by one final read, which its histories do not mark. */
function isJepsenSetTest(
  { external }: ReadHistory,
  { events }: History,
  { checkers }: CheckJob['request'],
): boolean {
  if (!external || checkers?.includes('set') !== true) return false;
  const readKeys = new Set<unknown>();
  return events.every(({ type, f, key }) => {
    if (type !== 'invoke') return true;
    if (readKeys.has(key)) return false;
    if (f === 'read') readKeys.add(key);
    return true;
  });
}
