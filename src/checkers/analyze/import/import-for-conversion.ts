/** Interprets a history from another tool as a check would, so that `hermes convert` can write it in any format. */
import { UserError } from '../../../base/user-error.ts';
import { isNilRead } from '../../../history/conventions/value-forms.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { requestedCheckers } from '../../check-names.ts';
import type { CheckJob } from '../check-types.ts';
import type { Reading } from '../reading.ts';
import { interpretOperations } from './import-for-check.ts';
import { chooseCheck, forModel } from './plausible-checks.ts';
import { chooseSetOrder, readsSets } from './unordered-reads.ts';

export interface Conversion extends Pick<ReadHistory, 'history' | 'nilRead'> {
  /** Set if several models are plausible and the user has chosen none. A header would rule out all but one. */
  readonly omitsHeader?: true;
}

/** Throws a `UserError` if the output would lose the meaning of a field. */
export function importForConversion(
  input: ReadHistory,
  job: CheckJob,
  reading: Reading,
): Conversion {
  const hasSets = readsSets(input.history);
  const {
    history: interpreted,
    nilRead,
    models,
    isLiteral,
  } = interpretOperations(input, job, reading);
  if (isLiteral) return { history: interpreted, nilRead };
  const [gap] = [...reading.gaps, ...reading.doubts];
  if (gap !== undefined) throw new UserError(`cannot convert ${job.path}: ${gap}`);
  const ordered = hasSets ? chooseSetOrder(interpreted, reading, true) : interpreted;
  const ignoresNilReads =
    nilRead === 'any' &&
    ordered.events.some(isNilRead) &&
    reading.choose({ id: 'nil-read', answers: ['any', 'unset'] }) === 'any';
  const header = ignoresNilReads ? { ...ordered.header, nilRead } : ordered.header;
  const history = { ...ordered, header };
  if (requestedCheckers(header) !== undefined) return { history, nilRead };
  const { model } = chooseCheck(history, reading, models, false);
  if (model === undefined) return { history, nilRead };
  // Versioned operations cannot be read again without their model.
  if (models === undefined && reading.choices.delete('model'))
    return { history, nilRead, omitsHeader: true };
  return { history: { ...forModel(history, model), header: { ...header, model } }, nilRead };
}
