/**
 * Lets `SET key value XX` replace a collection. The replicated command rejects one, and must keep doing so, because a stored
 * log must replay to the same state. The collection is therefore read and replaced by a compare-and-set.
 */
import type { Bytes, Command, Result } from '../../base/operation.ts';
import { failure } from '../protocols/results.ts';
import type { ClientRequest } from './client-request.ts';

const MAX_ATTEMPTS = 32;
/** The old and the new value must fit into one frame. */
const MAX_COLLECTION_BYTES = 8 * 1024 * 1024;

export function submitReplacement(
  request: ClientRequest,
  submit: (step: ClientRequest) => void,
): void {
  const original = request.command as Command & { f: 'setxx' };
  const { key, value } = original;
  const run = (command: Command, take: (result: Result) => void): void =>
    submit({ kind: 'request', id: 0, deadlineUs: 0, command, take });
  const replace = (expected: Bytes | null, attempt: number): void => {
    if (expected === null) return request.take({ type: 'mismatch', observed: null });
    if (expected.length > MAX_COLLECTION_BYTES)
      return request.take(failure('ERR', 'the collection is too large for XX: use a plain SET'));
    if (attempt > MAX_ATTEMPTS)
      return request.take(failure('ABORTED', 'a concurrent update came first'));
    run({ f: 'cas', key, expected, value }, (result) =>
      result.type === 'mismatch' ? replace(result.observed, attempt + 1) : request.take(result),
    );
  };
  run(original, (result) => {
    if (result.type !== 'error' || result.code !== 'WRONGTYPE') return request.take(result);
    run({ f: 'get', key }, (read) =>
      read.type === 'value' ? replace(read.value, 1) : request.take(read),
    );
  });
}
