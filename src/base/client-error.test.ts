import { expect, test } from 'vitest';
import { outcomeFromResponse } from './client-outcome.ts';
import { describeError, isProgrammingError } from './client-error.ts';

const withCode = (error: Error, code: string) => Object.assign(error, { code });
const refused = withCode(new AggregateError([]), 'ECONNREFUSED');

test.each([
  [new ReferenceError('x is not defined'), true, 'ReferenceError: x is not defined'],
  [new TypeError('x is not a function'), true, 'TypeError: x is not a function'],
  [withCode(new TypeError('Invalid URL'), 'ERR_INVALID_URL'), true, 'TypeError: Invalid URL'],
  [new TypeError('fetch failed', { cause: refused }), false, 'fetch failed: ECONNREFUSED'],
  [new TypeError('terminated'), false, 'terminated'],
  [
    new TypeError('send', { cause: withCode(new Error('reset'), 'ECONNRESET') }),
    false,
    'send: reset',
  ],
  [new SyntaxError('Unexpected end of\nJSON input'), false, 'Unexpected end of JSON input'],
  [{ message: 'plain object' }, false, 'plain object'],
  [undefined, false, 'undefined'],
])('%s: programming error %s', (thrown, isBug, text) => {
  expect(isProgrammingError(thrown)).toBe(isBug);
  expect(describeError(thrown)).toBe(text);
});

test('truncates a long message', () => {
  expect(describeError(new Error('x'.repeat(10_000)))).toHaveLength(300);
});

test('does not mistake a fetch Response for an outcome', () => {
  const outcome = outcomeFromResponse({ f: 'write', key: 0, value: 1 }, new Response() as never);
  expect(outcome).toEqual({ type: 'ok', value: 1 });
});
