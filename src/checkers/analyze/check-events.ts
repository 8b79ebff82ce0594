/**
 * The general pipeline for checking a file. It represents events as objects and supports all checkers and models,
 * including custom ones.
 */
import { checksOf } from '../check-names.ts';
import { type CheckRequest, checkHistory, joinVerdicts } from '../check.ts';
import type { CheckProgress } from '../linearizable.ts';
import { inferModel } from '../models/infer.ts';
import { OPERATIONS } from '../models/models.ts';
import { judgeByOwn } from '../own-code.ts';
import type { Verdict } from '../verdict.ts';
import type { Judgement } from '../walk-anomaly.ts';
import { didYouMean } from '../../base/nearest.ts';
import { shellWord } from '../../base/shell-word.ts';
import { UserError } from '../../base/user-error.ts';
import { asMeant } from '../../history/normalize/as-meant.ts';
import type { History, HistoryEvent, HistoryHeader } from '../../history/event.ts';
import { withInitials } from '../../history/initial-writes.ts';
import { withAdditions, withKnownNames } from '../../history/normalize/known-names.ts';
import { type ReadOptions, readHistory } from '../../history/read.ts';
import { beginningOf } from './beginning.ts';
import type { CheckJob, Checked } from './checked.ts';
import { judgeNodeLogs } from './node-logs.ts';
import { withStates } from './possible-states.ts';
import { readingNotes, withoutOrder } from './reading-notes.ts';
import { evidenceOf } from './verdict-document.ts';
import { isPath, loadChecker, loadModel } from './user-modules.ts';

/** Reads and checks the history. Throws a `UserError` for invalid input. */
export async function checkEvents(
  job: CheckJob,
  onProgress: (progress: CheckProgress) => void,
): Promise<Checked> {
  const { request, verdictOnly } = job;
  const {
    history,
    notes,
    judgement,
    initials,
    queueModel: found,
  } = await readToJudge(job, (read, of) => onProgress({ done: 0, of: 0, read: read / of }));
  const own = await Promise.all((job.ownCheckers ?? []).map(loadChecker));
  const logs = await judgeNodeLogs(job.path, request.logPatterns);
  const began = performance.now();
  const ask: CheckRequest = { ...request, ...judgement, initials, verdictOnly, onProgress };
  const builtIn = request.checkers?.length === 0 ? [] : [checkHistory(history, ask)];
  const judged = joinVerdicts([
    ...builtIn,
    ...own.map(({ value }) => judgeByOwn(value, history, request.limits)),
    ...logs,
  ]);
  const checkMs = performance.now() - began;
  const verdict = verdictOnly === true ? judged : withStates(judged, history, judgement);
  return {
    verdict: withoutOrder({ ...verdict, checkMs }),
    notes,
    ...(found !== undefined && { queueModel: found }),
    shown: shownOf(history, verdict),
  };
}

/**
 * Reads and normalizes the history, and resolves the settings for the check. Throws a `UserError` for invalid input.
 */
export async function readToJudge(
  job: CheckJob,
  onRead?: ReadOptions['onRead'],
): Promise<
  Pick<Checked, 'notes' | 'queueModel'> &
    Pick<CheckJob, 'initials'> & { history: History; judgement: Judgement }
> {
  const { path, request, model, independent, map, timedOut } = job;
  const read = await readHistory(path, { map, timedOut, onRead });
  const { headed, foreign } = read;
  const isOwn = model !== undefined && isPath(model);
  const own = isOwn ? 'model' : job.ownCheckers?.length ? 'checker' : undefined;
  const meant = asMeant(read, {
    independent,
    model,
    own,
    initial: job.initials ?? request.initial,
  });
  const { history: alike, split } = meant;
  const { initial, initials, notes: taken } = beginningOf(job, alike, headed);
  const begun = initials === undefined ? alike : withInitials(alike, initials, model);
  // A model given by flag overrides the checkers implied by an external tool's header.
  const asked = model === undefined || headed ? begun : { ...begun, header: PLAIN };
  const named = headed || isOwn ? undefined : inPlainWords(asked, model);
  const history = named?.history ?? asked;
  const nilRead = request.nilRead ?? meant.nilRead;
  const chosenNil = foreign && request.nilRead === undefined;
  const checkers = request.checkers ?? checksOf(history.header);
  const queue = queueModel(history, request, model ?? history.header.model, checkers);
  const chosen = queue ?? (await chooseModel(history, model, checkers));
  return {
    history,
    initials,
    queueModel: queue?.model,
    notes: [
      ...read.notes,
      ...meant.notes,
      ...taken,
      ...(named?.notes ?? []),
      ...readingNotes(split, nilRead, silentReads(history.events), chosenNil),
      ...chosen.notes,
    ],
    judgement: {
      nilRead,
      failedCas: request.failedCas,
      initial,
      ...(chosen.model !== undefined && { model: chosen.model }),
    },
  };
}

/** Renames operations to the names that the models use, and returns notes about the changes. */
export function inPlainWords(
  history: History,
  model?: string,
): { readonly history: History; readonly notes: readonly string[] } {
  const known = knownNames(history, model);
  const added = withAdditions(known?.history ?? history, model);
  return {
    history: added?.history ?? known?.history ?? history,
    notes: [known, added].flatMap((one) => one?.note ?? []),
  };
}

/** Returns undefined if all names are already standard or if some name is unrecognized. */
function knownNames(history: History, model = 'append-kv'): ReturnType<typeof withKnownNames> {
  const { events } = history;
  const isKnown = (f: string): boolean => KNOWN.has(f);
  // Put, get and append on strings have a dedicated model.
  const texts =
    model === 'append-kv' &&
    events.every(
      ({ f, value }) => ON_TEXTS.has(f) && (value === null || typeof value === 'string'),
    );
  const fits = events.every(({ f }) => isKnown(f) && (texts || (f !== 'get' && f !== 'put')));
  return fits ? undefined : withKnownNames(history, isKnown);
}

const KNOWN = new Set(Object.values(OPERATIONS).flat());
const ON_TEXTS = new Set(OPERATIONS.text);

const PLAIN: HistoryHeader = { hermes: 1 };

/** Counts the successful reads of nil. */
function silentReads(events: readonly HistoryEvent[]): number {
  return events.filter((e) => e.type === 'ok' && e.f === 'read' && e.value === null).length;
}

/**
 * Selects the model from the flag, the history's header or the operations, in that order. Returns no model if none of
 * the requested checkers uses one. Only the flag can load a model from a file.
 */
async function chooseModel(
  history: History,
  flag: string | undefined,
  checkers: readonly string[] = BY_MODEL,
): Promise<{ model?: CheckRequest['model']; notes: readonly string[] }> {
  if (flag !== undefined && isPath(flag)) {
    const { value } = await loadModel(flag);
    return { model: value as CheckRequest['model'], notes: [] };
  }
  if (history.events.length === 0) return { notes: [] };
  if (flag === undefined && !checkers.some((name) => BY_MODEL.includes(name))) return { notes: [] };
  const inferred = inferModel(history.events, flag ?? history.header.model);
  if ('why' in inferred)
    throw new UserError(
      `${inferred.why}.`,
      `${didYouMean(flag, inferred.candidates)}Choose a model with --model: ${inferred.candidates.join(', ')}, or a custom one such as --model ./mine.ts.${inferred.odd === undefined ? '' : ` Alternatively, map the operation to a known one, as in --map ${shellWord(`write=${inferred.odd}`)}.`}`,
    );
  const { model, how } = inferred;
  return { model, notes: how === 'named' ? [] : [`model: ${model} (${how})`] };
}

/**
 * Selects a model for a queue whose ordering is unspecified. A valid FIFO queue is valid under both models, and an
 * invalid unordered queue is invalid under both. Returns undefined if the history is not of a queue or if the verdict
 * depends on the model.
 */
function queueModel(
  history: History,
  request: CheckRequest,
  named: string | undefined,
  checkers: readonly string[] = BY_MODEL,
): { model: string; notes: readonly string[] } | undefined {
  const { events } = history;
  const isQueue = events.length > 0 && events.every(({ f }) => /^(?:enqueue|dequeue)$/.test(f));
  if (named !== undefined || !isQueue || !checkers.includes('linearizable')) return undefined;
  const judgedAs = (model: string): Verdict['valid'] =>
    checkHistory(history, { ...request, model, checkers: ['linearizable'], verdictOnly: true })
      .valid;
  const inOrder = judgedAs('queue');
  if (inOrder !== false) {
    const how =
      inOrder === true ? 'the history is FIFO, although no ordering was specified' : ORDER_UNKNOWN;
    return { model: 'queue', notes: [`model: queue (${how})`] };
  }
  return judgedAs('unordered-queue') === false
    ? { model: 'unordered-queue', notes: ['model: unordered-queue (invalid in any order)'] }
    : undefined;
}

const ORDER_UNKNOWN = 'FIFO order is assumed; use --model unordered-queue otherwise';
const BY_MODEL: readonly string[] = ['linearizable', 'elle'];

/** Returns the part of the history that a report shows: the faults and the operations that the verdict refers to. */
function shownOf({ header, events, nemesis }: History, verdict: Verdict): History {
  const named = verdict.valid === false ? evidenceOf(verdict.anomalies, events) : [];
  return { header, events: named, nemesis };
}
