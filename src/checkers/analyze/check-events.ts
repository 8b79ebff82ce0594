/** The general check of a file: for events as objects, with all checks and models, users' own included. */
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

/** Reads and judges the history. Throws a `UserError` for what the user can mend. */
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

/** The history in the form in which it is judged, with the settings of the check. Throws a `UserError`. */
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
  // A model named by flag replaces the checks that the tool's header would ask for.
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

/** With operations renamed to those that models know, and what there is to say of them. */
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

/** Undefined: all names are known, or some have no known meaning. */
function knownNames(history: History, model = 'append-kv'): ReturnType<typeof withKnownNames> {
  const { events } = history;
  const isKnown = (f: string): boolean => KNOWN.has(f);
  // Put, get and append on strings have a model of their own.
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

/** Number of successful reads of nil. */
function silentReads(events: readonly HistoryEvent[]): number {
  return events.filter((e) => e.type === 'ok' && e.f === 'read' && e.value === null).length;
}

/**
 * The model that the flag names, else the one in the history's header, else the one that fits the operations. None
 * where no wanted check uses a model. Only a flag can load a model from a file.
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
      `${didYouMean(flag, inferred.candidates)}Choose one with --model: ${inferred.candidates.join(', ')}, or a file of yours: --model ./mine.ts.${inferred.odd === undefined ? '' : ` Or say what it is, as in --map ${shellWord(`write=${inferred.odd}`)}.`}`,
    );
  const { model, how } = inferred;
  return { model, notes: how === 'named' ? [] : [`model: ${model} (${how})`] };
}

/**
 * Nobody said whether a queue keeps the order. If it does, it is valid either way; if elements come out that cannot,
 * it is invalid either way. Undefined: it is no queue, or the answer depends on it.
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
    const how = inOrder === true ? 'it keeps the order, though nobody asked' : ORDER_UNKNOWN;
    return { model: 'queue', notes: [`model: queue (${how})`] };
  }
  return judgedAs('unordered-queue') === false
    ? { model: 'unordered-queue', notes: ['model: unordered-queue (invalid in any order)'] }
    : undefined;
}

const ORDER_UNKNOWN = 'nobody said whether it keeps the order; --model unordered-queue if not';
const BY_MODEL: readonly string[] = ['linearizable', 'elle'];

/** The part of the history that a report shows: the operations that the verdict names, and the faults. */
function shownOf({ header, events, nemesis }: History, verdict: Verdict): History {
  const named = verdict.valid === false ? evidenceOf(verdict.anomalies, events) : [];
  return { header, events: named, nemesis };
}
