/**
 * Checks one file. Most histories are valid and need little code, so the modules that explain anomalies or support
 * other models are loaded lazily.
 */
import { basename } from 'node:path';
import type { CheckProgress } from '../linearizable.ts';
import type { PackedHistory } from '../../history/columnar/packed-history.ts';
import { readEvents, readPacked } from '../../history/columnar/read-packed.ts';
import { asIn } from '../../history/normalize/same-text.ts';
import { otherReading } from './beginning.ts';
import type { CheckJob, Checked } from './checked.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { RegisterCheck, modelNote } from './check-registers.ts';
import type { Helpers } from './key-team.ts';
import { withoutOrder } from './reading-notes.ts';
import { isPath } from './user-modules.ts';

type OnProgress = (progress: CheckProgress) => void;

/** Reads and checks the history, using `helpers` as additional threads. Throws a `UserError` for invalid input. */
export async function checkJob(
  job: CheckJob,
  onProgress: OnProgress = () => {},
  helpers?: Helpers,
): Promise<Checked> {
  let oddLine: number | undefined;
  const fast = await checkFast(job, onProgress, helpers, (line) => (oddLine = line));
  if (fast !== undefined) return fast;
  const { checkEvents } = await import('./check-events.ts');
  return checkEvents(job, (progress) => onProgress({ ...progress, oddLine }));
}

/**
 * Checks register and transaction histories in columnar form, without allocating an object per event. Returns undefined
 * if the history needs the general pipeline.
 */
async function checkFast(
  job: CheckJob,
  onProgress: OnProgress,
  helpers: Helpers | undefined,
  onOdd: (line: number) => void,
): Promise<Checked | undefined> {
  const { path, request, model, independent, ownCheckers = [] } = job;
  if (request.logPatterns !== undefined || ownCheckers.length > 0) return undefined;
  if ((job.initials ?? otherReading(request.initial)) !== undefined) return undefined;
  if (model !== undefined && isPath(model)) return undefined;
  const registers = new RegisterCheck(job, onProgress, helpers);
  const history = await readPacked(path, {
    independent,
    model,
    map: job.map,
    timedOut: job.timedOut,
    parts: registers,
    onOdd,
    onRead: (read, of) => onProgress({ done: 0, of: 0, read: read / of }),
  });
  if (history === undefined) return undefined;
  const { txns } = history;
  return txns === undefined ? registers.finish(history) : checkTransactions(job, history, txns);
}

async function checkTransactions(
  { path, request, model, verdictOnly, timedOut }: CheckJob,
  history: PackedHistory,
  txns: Txns,
): Promise<Checked | undefined> {
  if (history.final.length > 0) return undefined;
  const { checkTxns } = await import('../elle/check-txns.ts');
  const began = performance.now();
  const verdict = checkTxns(txns, history.header, { ...request, verdictOnly });
  if (verdict === undefined) return undefined;
  const checkMs = performance.now() - began;
  const named = verdict.valid === false ? verdict.anomalies : [];
  const wanted = new Set(named.flatMap((a) => [...a.operations, ...(a.optional ?? [])]));
  const events = wanted.size === 0 ? [] : await readEvents(path, wanted, { timedOut });
  // The history may represent the initial value with a different type.
  const shown = { header: history.header, events, nemesis: history.nemesis };
  const { initial } = request;
  if (initial !== undefined && asIn(shown)(initial) !== initial) return undefined;
  const told = model ?? history.header.model;
  return {
    verdict: withoutOrder({ ...verdict, checkMs }),
    notes: [
      ...history.notes.map((note) => `${basename(path)}: ${note}`),
      ...(told === undefined ? [modelNote(txns.kind)] : []),
    ],
    shown,
  };
}
