/** Tests when an explanation says that a value was written to another key. */
import { describe, expect, test } from 'vitest';
import { checkText, edn } from './external.case.ts';

const READ = '1 read [1 nil] -> [1 20]';

// `verify` selects the general path.
describe.each([false, true])('with verify: %s', (verify) => {
  const explain = (text: string): Promise<string> => checkText(text, { request: { verify } });

  test.each([
    ['a write', ['0 write [1 10]', '0 write [2 20]', READ]],
    ['a cas', ['0 write [2 19]', '0 cas [2 [19 20]]', READ]],
    ['a search', ['0 write [1 10]', '0 write [2 20]', '0 write [1 10]', READ]],
  ])('names the other key for %s', async (_, calls) => {
    expect(await explain(edn(...calls))).toContain(
      'The value 20 was written to another key: key 2, at event 2.',
    );
  });

  test('does not say that an indeterminate write took effect', async () => {
    const write = edn('0 write [2 20]').replace(':ok', ':info');
    expect(await explain(write + edn(READ))).toContain('was sent to another key: key 2');
  });

  test.each([
    ['the keys share values', edn('0 write [1 10]', '0 write [2 10]', '0 write [2 20]', READ)],
    ['this key had the value', edn('0 write [2 5]', '0 write [1 20]', '0 write [1 10]', READ)],
    ['the write came later', edn(READ, '0 write [2 20]')],
    ['the write failed', edn('0 write [2 20]').replace(':ok', ':fail') + edn(READ)],
    ['no key had the value', edn('0 write [2 21]', READ)],
  ])('names no other key if %s', async (_, text) => {
    const explanation = await explain(text);
    expect(explanation).toMatch(/^false/);
    expect(explanation).not.toContain('another key');
  });
});

test('an initial value was not written to another key', async () => {
  const explanation = await checkText(edn('0 write [1 10]', '0 write [2 11]', READ), {
    initials: { 1: 5, 2: 20 },
  });
  expect(explanation).toMatch(/^false/);
  expect(explanation).not.toContain('another key');
});
