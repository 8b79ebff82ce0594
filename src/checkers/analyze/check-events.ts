/**
 * The general pipeline for checking a file. It represents events as objects and supports all checkers and models,
 * including custom ones.
 */
import { type CheckRequest, joinVerdicts } from '../check.ts';
import { checkEachClient } from '../check-each-client.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { Verdict } from '../verdict.ts';
import { INITIAL_PROCESS } from '../../history/initial-writes.ts';
import type { History } from '../../history/event.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { isInapplicable, registerColumns } from '../columns.ts';
import { callsByKey } from '../pair-calls.ts';
import type { CheckSettings } from '../walk-anomaly.ts';
import { type RegisterKey, nameOtherKeys } from './other-keys.ts';
import { OutcomeTally } from './outcome-tally.ts';
import { addPossibleStates } from './possible-states.ts';
import { prepareHistory } from './prepare-history.ts';
import { type Reading, checkReadings } from './reading.ts';
import { withoutOrder } from './interpretation-notes.ts';
import { tryAdvice } from './try-advice.ts';
import { evidenceOf } from './verdict-document.ts';
import { isPath, loadCustomChecks, locateException } from './user-modules.ts';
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
    const readings: Reading[] = [];
    const result = await checkReadings(job.assumptions, (reading) => {
      readings.push(reading);
      return checkReading(job, reading, onProgress, helpers);
    });
    return await tryAdvice(
      result,
      job,
      new Map(readings.toReversed().flatMap(({ advice }) => [...advice])),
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
  const prepared = await prepareHistory(job, reading, (read, of) =>
    report({ done: 0, of: 0, read: read / of }),
  );
  const { notes, checkSettings, initials, request, summary } = prepared;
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
  const { history, orderedClient, ...checked } = checkEachClient(prepared.history, checkRequest);
  const combinedVerdict = joinVerdicts([checked.verdict, ...logVerdicts]);
  const checkMs = performance.now() - startTime;
  const verdict =
    verdictOnly === true
      ? combinedVerdict
      : addPossibleStates(combinedVerdict, history, checkSettings);
  const result: CheckResult = {
    verdict: withoutOrder({ ...verdict, checkMs, ...(helpers && { workers: helpers.threads }) }),
    notes: [...notes, ...custom.flatMap(({ warnings }) => warnings)],
    reading: summary,
    orderedClient,
    shown: selectEvidence(history, verdict),
  };
  const recorded = initials
    ? history.events.filter(({ process }) => process !== INITIAL_PROCESS)
    : history.events;
  const explained = nameOtherKeys(result, () => listRegisters(history, checkSettings));
  // The actions of a test file and the commands of a suite have their own rules for a weak pass.
  return new OutcomeTally().addEvents(recorded).annotate(explained, history.observer === undefined);
}

/** Returns the keys that are registers. A custom model may give the same operations another meaning. */
function listRegisters(
  { header, events }: History,
  { model, initial }: CheckSettings,
): RegisterKey[] {
  return (typeof model === 'object' ? [] : callsByKey(events)).flatMap(({ key, calls }) => {
    const columns = registerColumns(calls, initial ?? header.initial ?? null);
    const event = calls.map(({ invoke }) =>
      invoke.process === INITIAL_PROCESS ? -1 : invoke.index,
    );
    return isInapplicable(columns) ? [] : { key, columns, event };
  });
}

/** Returns the part of the history that a report shows: the faults and the operations that the verdict refers to. */
function selectEvidence({ header, events, nemesis }: History, verdict: Verdict): History {
  const evidence = verdict.valid === false ? evidenceOf(verdict.anomalies, events) : [];
  return { header, events: evidence, nemesis };
}
