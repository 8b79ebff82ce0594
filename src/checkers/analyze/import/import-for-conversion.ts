/** Interprets a history from another tool as a check would, so that `hermes convert` can write it in any format. */
import { given } from '../../../base/given.ts';
import { UserError } from '../../../base/user-error.ts';
import type { History } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { surveyEvents } from '../../../history/survey.ts';
import type { CheckJob } from '../check-types.ts';
import { assumeLastReadsFinal } from '../interpretation.ts';
import { selectModels } from '../logged-options.ts';
import type { Reading } from '../reading.ts';
import { importForCheck } from './import-for-check.ts';

/** The header of the result has the settings of the check. Throws a `UserError` if the output would lose the meaning of a field. */
export function importForConversion(input: ReadHistory, job: CheckJob, reading: Reading): History {
  const { history, model, request, initial, nilRead } = importForCheck(input, job, reading);
  const [gap] = [...reading.gaps, ...reading.doubts];
  if (gap !== undefined) throw new UserError(`cannot convert ${job.path}: ${gap}`);
  const { names, nilReads } = surveyEvents(history.events);
  const settings = given({
    model,
    initial,
    checks: request.checkers,
    consistencyModels: selectModels({ ...job, request }),
    nilRead: nilRead === 'any' && nilReads > 0 ? nilRead : undefined,
    lastReadsFinal: assumeLastReadsFinal(names, reading),
  });
  return { ...history, header: { ...history.header, ...settings } };
}
