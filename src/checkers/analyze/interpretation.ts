/** The result of preparing a history for its check, and the steps that recorded and imported histories share. */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { type Independent, everyInvocation, splitKeys } from '../../history/independent.ts';
import { withInitialWrites } from '../../history/initial-writes.ts';
import { surveyEvents } from '../../history/survey.ts';
import { needsRawValues, requestedCheckers } from '../check-names.ts';
import type { CheckJob } from './check-types.ts';
import { resolveInitialValues } from './initial-values.ts';
import type { Reading } from './reading.ts';
import { isPath } from './user-modules.ts';

export interface Interpretation extends Pick<CheckJob, 'initials' | 'request'> {
  readonly history: History;
  /** The model that the user or the reading has chosen, if any. */
  readonly model: string | undefined;
  readonly initial: Value | undefined;
  readonly nilRead: 'any' | 'unset';
  /** Whether the values were `[key value]` tuples and have been split. */
  readonly split: boolean;
  readonly notes: readonly string[];
}

export interface KeyOptions {
  /** Whether values are `[key value]` tuples. */
  readonly independent?: Independent | undefined;
  /**
   * Whether the user supplied a custom model or a custom checker. Custom code receives the values unchanged, and a
   * custom model also decides for itself which field holds a result.
   */
  readonly custom?: 'model' | 'checker' | undefined;
  /** Decides whether pairs that may be `[key value]` are. By default, they are single values. */
  readonly choosePairs?: (() => Independent) | undefined;
}

export function getKeyOptions(
  { model, independent, customCheckers }: CheckJob,
  reading: Reading,
): KeyOptions {
  const isCustomModel = model !== undefined && isPath(model);
  return {
    independent,
    custom: isCustomModel ? 'model' : customCheckers?.length ? 'checker' : undefined,
    choosePairs: () =>
      reading.choose({
        id: 'independent',
        answers: ['no', 'yes'],
        isStrictFirst: true,
        flag: (answer) => `--independent ${answer}`,
      }),
  };
}

/** Moves the keys out of the values in place, and returns whether it did. By default, the values contain no keys. */
export function separateKeys(
  history: History,
  { independent = 'no', custom, choosePairs }: KeyOptions,
): boolean {
  // For a custom model, `--independent yes` also applies to keys that are already in a field of their own.
  const hasKeys =
    custom === 'model' &&
    independent === 'yes' &&
    everyInvocation(history.events, ({ key }) => key !== undefined);
  const detected = splitKeys(history, hasKeys ? 'no' : independent);
  return detected.isAmbiguous === true
    ? splitKeys(history, choosePairs?.() ?? 'no').split
    : detected.split;
}

/** Returns whether the checkers need the values exactly as the file has them. */
export function isRaw({ model, request }: CheckJob, { header }: History): boolean {
  return model === undefined && needsRawValues(request.checkers ?? requestedCheckers(header));
}

/** Applies `--init`. Values per key become writes at the start of the history. */
export function applyInitialValues(
  job: CheckJob,
  history: History,
  hasHeader: boolean,
): Pick<Interpretation, 'history' | 'initial' | 'initials' | 'notes'> {
  const { initial, initials, notes } = resolveInitialValues(job, history, hasHeader);
  const initialized =
    initials === undefined ? history : withInitialWrites(history, initials, job.model);
  return { history: initialized, initial, initials, notes };
}

/** The property `causal` applies to single operations, so transactions are checked with the corresponding model. */
export function withCausalModel(
  request: CheckJob['request'],
  { events }: History,
): CheckJob['request'] {
  const { names, microNames } = surveyEvents(events);
  if (!names.has('txn') || microNames.size === 0 || request.checkers?.includes('causal') !== true)
    return request;
  const checkers = new Set(request.checkers.map((name) => (name === 'causal' ? 'elle' : name)));
  return {
    ...request,
    checkers: [...checkers],
    consistencyModels: [...(request.consistencyModels ?? []), 'causal-biswas'],
  };
}

/** Whether the last read of each client is final. */
export const FINAL_READS = { id: 'final-reads', answers: ['no', 'yes'] } as const;

/**
 * Returns the user's answer for a set or a queue. Its checker finds out in one pass whether the verdict depends on that answer, so
 * the history is not checked again for each.
 */
export function assumeLastReadsFinal(
  names: ReadonlySet<string>,
  reading: Reading,
): boolean | undefined {
  // The importer has already applied the answer for a counter.
  if (reading.usedAssumptions.has(FINAL_READS.id)) return undefined;
  if (!['add', 'append', 'enqueue'].some((f) => names.has(f))) return undefined;
  const answer = reading.assumed(FINAL_READS.id, FINAL_READS.answers);
  return answer && answer === 'yes';
}

/**
 * Jepsen's clients record nil both for an absent key and for a read without a result, which Knossos lets match any value.
 * That convention alone would pass a register that has lost its data.
 */
export function chooseNilRead(
  { events }: History,
  byFormat: 'any' | 'unset',
  reading: Reading,
): 'any' | 'unset' {
  const { names, nilReads } = surveyEvents(events);
  const isRegister = !names.has('add') && !names.has('append');
  if (byFormat === 'unset' || nilReads === 0) return isRegister ? byFormat : 'unset';
  const hasResult = ({ type, f, value }: HistoryEvent): boolean =>
    type === 'ok' && f === 'read' && value !== null;
  return reading.choose({
    id: 'nil-read',
    answers: ['unset', 'any'],
    // If no read has a result, ignoring them may leave nothing to check, so a pass does not carry over.
    isStrictFirst: !isRegister || events.some(hasResult),
    flag: (answer) => `--nil-read ${answer}`,
  });
}
