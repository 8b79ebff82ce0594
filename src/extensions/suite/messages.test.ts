import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { parseMessage } from './messages.ts';

const parseAssertion = (fields: object): unknown =>
  parseMessage(JSON.stringify({ antithesis_assert: { message: 'm', ...fields } }), 'db');

test.each([
  ['always', true, true, true, 'always', 'held'],
  ['always', true, true, false, 'always', 'violated'],
  ['always', false, true, false, 'always', 'violated'],
  ['always', true, false, false, 'always', 'unreached'],
  ['sometimes', true, true, true, 'sometimes', 'held'],
  ['sometimes', true, true, false, 'sometimes', 'unreached'],
  ['reachability', true, true, true, 'reachable', 'held'],
  ['reachability', true, false, true, 'reachable', 'unreached'],
  ['reachability', false, true, false, 'unreachable', 'violated'],
  ['reachability', false, true, true, 'unreachable', 'violated'],
  ['reachability', false, false, false, 'unreachable', 'held'],
])(
  '%s with must_hit %s, hit %s and condition %s',
  (type, mustHit, hit, condition, kind, outcome) => {
    const fields = { assert_type: type, must_hit: mustHit, hit, condition };
    expect(parseAssertion(fields)).toMatchObject({ type: 'assert', kind, outcome, service: 'db' });
  },
);

test('the declaration of an alwaysOrUnreachable is ignored', () => {
  expect(parseAssertion({ assert_type: 'always', must_hit: false, hit: false })).toBeUndefined();
});

test('a violation keeps its location and details, and its message becomes one line', () => {
  const location = { file: 'raft.go', begin_line: 7 };
  const fields = { assert_type: 'always', condition: false, location, details: { term: 2 } };
  expect(parseAssertion({ ...fields, message: 'one\n leader' })).toMatchObject({
    message: 'one leader',
    location: 'raft.go:7',
    details: '{"term":2}',
  });
});

const parseRaw = (fields: string): unknown =>
  parseMessage(`{"antithesis_assert": {"message": "m", "assert_type": "always", ${fields}}}`, 'db');

test.each([
  ['violated', ['null', '0', '0.0', '-0.0', '""', '[]', '{}']],
  ['held', ['1', '-1', '"0"', '[0]', '{"ok": false}', 'NaN', '-Infinity']],
])(
  "by Python's rules of truth, an assertion is %s if its condition is in %j",
  (outcome, conditions) => {
    for (const condition of conditions)
      expect(parseRaw(`"condition": ${condition}`), condition).toMatchObject({ outcome });
  },
);

test('non-finite numbers are read, and strings that mention them are unchanged', () => {
  const details = String.raw`{"a": [NaN, Infinity, -Infinity], "b": "\"NaN\\", "NaN": 1}`;
  expect(parseRaw(`"condition": false, "details": ${details}`)).toMatchObject({
    details: String.raw`{"a":["NaN","Infinity","-Infinity"],"b":"\"NaN\\","NaN":1}`,
  });
});

test.each([
  { assert_type: 'always', condition: 'false' },
  { assert_type: 'always' },
  { assert_type: 'never' },
  {},
])('the assertion %j is unreadable rather than passed', (fields) =>
  expect(parseAssertion(fields)).toMatchObject({ type: 'unreadable' }),
);

test.each([
  ['{"antithesis_setup": {"status": "complete"}}\r', 'setup'],
  ['{"elected": {"term": 2}}', 'event'],
  ['{"antithesis_guidance": {}}', undefined],
  ['  ', undefined],
  ['null', 'unreadable'],
  ['{"antithesis_assert": {"mess', 'unreadable'],
])('%s is of the type %s', (line, type) => expect(parseMessage(line, 'db')?.type).toBe(type));

test('no damaged violation becomes a pass or throws', () => {
  const source = random(TEST_SEED);
  const line = '{"antithesis_assert":{"message":"m","assert_type":"always","condition":false}}';
  for (let i = 0; i < cases(2000); i++) {
    const at = source.below(line.length);
    const junk = source.pick(['', '"', 'null', '{', '}', '[]', ',', '\0', ':0']);
    const damaged = line.slice(0, at) + junk + line.slice(at + source.below(12));
    expect(parseMessage(damaged, 'db') ?? {}, damaged).not.toMatchObject({ outcome: 'held' });
  }
});
