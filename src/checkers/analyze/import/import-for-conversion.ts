/** Interprets a history from another tool as a check would, so that `hermes convert` can write it in any format. */
import { given } from '../../../base/given.ts';
import { UserError } from '../../../base/user-error.ts';
import { isNilRead } from '../../../history/conventions/value-forms.ts';
import type { History } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { isMaelstromRun } from '../../../history/maelstrom-run.ts';
import { requestedCheckers } from '../../check-names.ts';
import type { CheckJob } from '../check-types.ts';
import type { Reading } from '../reading.ts';
import { chooseChecker } from './choose-checker.ts';
import { withRawChecker } from './default-checkers.ts';
import { withConditions, withOutcomes } from './interpret-operations.ts';
import { type NormalizedHistory, normalizeHistory } from './normalize-history.ts';
import { normalizeOperations } from './normalize-operations.ts';
import { chooseCheck, forModel } from './plausible-checks.ts';
import { chooseReadArguments } from './read-arguments.ts';
import { chooseSetOrder, readsSets } from './unordered-reads.ts';

export interface Conversion extends Pick<NormalizedHistory, 'history' | 'nilRead'> {
  /** Set if several models are plausible and the user has chosen none. A header would rule out all but one. */
  readonly omitsHeader?: true;
}

export function importForConversion(
  input: ReadHistory,
  job: CheckJob,
  reading: Reading,
): Conversion {
  const raw = withRawChecker(input.history).history;
  if (raw !== input.history) return { history: raw, nilRead: input.nilRead };
  const hasSets = readsSets(input.history);
  const normalized = interpret(input, job, reading);
  const { nilRead } = normalized;
  const native = toNativeForm(normalized, job, reading);
  const history = hasSets ? chooseSetOrder(native, reading, true) : native;
  const { header } = history;
  if (header.model !== undefined || requestedCheckers(header) !== undefined)
    return { history, nilRead };
  const { model } = chooseCheck(history, reading, undefined, false);
  if (model === undefined) return { history, nilRead };
  if (reading.choices.delete('model')) return { history, nilRead, omitsHeader: true };
  return { history: { ...forModel(history, model), header: { ...header, model } }, nilRead };
}

/** Throws a `UserError` if the output would lose the meaning of a field. */
function interpret(input: ReadHistory, job: CheckJob, reading: Reading): NormalizedHistory {
  const normalized = normalizeHistory(
    { ...input, history: withOutcomes(input.history, job, reading, false) },
    { keepsTypes: isMaelstromRun(job.path), reading },
  );
  const { history: conditioned, models } = withConditions(
    normalized.history,
    job,
    reading,
    input.annotations,
  );
  const [gap] = [...reading.gaps, ...reading.doubts];
  if (gap !== undefined) throw new UserError(`cannot convert ${job.path}: ${gap}`);
  const history = chooseReadArguments(conditioned, reading);
  const model = models && reading.choose({ id: 'model', answers: models });
  return {
    ...normalized,
    history: { ...history, header: { ...history.header, ...given({ model }) } },
  };
}

/**
 * Converts an external history to the hermes format, which uses the models' operation names, and numbers rather than
 * numeric strings.
 */
function toNativeForm(
  { history: original, nilRead }: NormalizedHistory,
  job: CheckJob,
  reading: Reading,
): History {
  const { history } = chooseChecker(normalizeOperations(original).history, job, reading);
  if (nilRead === 'unset' || !history.events.some(isNilRead)) return history;
  const answer = reading.choose({ id: 'nil-read', answers: ['any', 'unset'] });
  return answer === 'any' ? { ...history, header: { ...history.header, nilRead } } : history;
}
