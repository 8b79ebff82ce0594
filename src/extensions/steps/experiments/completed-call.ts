/** Converts a call to the form in which the comparison stores it. */
import { given } from '../../../base/given.ts';
import type { Outcome } from '../../../base/operation.ts';
import type { CompletedCall } from '../../../checkers/serial/serial-events.ts';
import type { PlannedCall } from '../../../checkers/steps/step-events.ts';
import type { PerformedCall } from './performed.ts';
import {
  describeErrorStatus,
  describeForm,
  suspectError,
} from '../../test-file/returned-rejection.ts';

export function toCompleted({ action, input }: PlannedCall, call: PerformedCall): CompletedCall {
  const outcome = call.outcome as Outcome;
  const planned = { action, input, id: call.id };
  if (outcome.type !== 'ok') return { ...planned, outcome: outcome.type, error: outcome.error };
  const { result } = outcome;
  const status = describeErrorStatus(result);
  // A returned rejection does not promise that the call had no effect.
  if (status !== undefined) return { ...planned, outcome: 'info', error: status };
  return {
    ...planned,
    outcome: 'ok',
    form: describeForm(result),
    ...given({ error: suspectError(result) }),
  };
}
