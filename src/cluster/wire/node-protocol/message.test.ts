import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { anything, listOf, mapOf, tuple, integer, findResponseProblem } from './schema.ts';
import { jsonKey, parseJson, integerText } from './json.ts';
import { readMessage } from './message.ts';

test('round-trips numbers of any length and distinguishes 1.0 from 1', () => {
  for (const text of ['9007199254740993', '1.0', '-0', '1e3', '0.1', '[18446744073709551615,1]'])
    expect(JSON.stringify(parseJson(text))).toBe(text);
  expect(jsonKey(parseJson('1.0'))).not.toBe(jsonKey(1));
  expect(integerText(parseJson('9007199254740993'))).toBe('9007199254740993');
  expect(integerText(parseJson('1.5'))).toBeUndefined();
});

test('compares JSON deeply, regardless of key order', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const turned = (x: unknown): unknown => {
        if (Array.isArray(x)) return x.map(turned);
        if (typeof x !== 'object' || x === null) return x;
        return Object.fromEntries(
          Object.entries(x)
            .toReversed()
            .map(([name, each]) => [name, turned(each)]),
        );
      };
      expect(jsonKey(parseJson(JSON.stringify(turned(value))))).toBe(
        jsonKey(parseJson(JSON.stringify(value))),
      );
    }),
  );
});

test('parses a line or describes its problem, and never throws', async () => {
  expect(readMessage('{"src":"n0","dest":"c1","body":{"type":"echo_ok"}}')).toMatchObject({
    dest: 'c1',
  });
  expect(readMessage('Starting up!')).toContain('not JSON');
  expect(readMessage('[1]')).toContain('"src"');
  expect(readMessage('{"src":"n0","dest":3,"body":{}}')).toContain('"dest" is 3');
  expect(readMessage('{"src":"n0","dest":"n1"}')).toContain('"body" is missing');
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.json()), (line) => {
      const read = readMessage(line);
      expect(typeof read === 'string' ? read.length : typeof read.src).toBeTruthy();
    }),
  );
});

test('requires exactly the expected fields in a response and accepts null as an empty list', () => {
  const form = { type: 'read_ok', fields: { messages: listOf(integer) } };
  expect(
    findResponseProblem({ type: 'read_ok', messages: [1, 2], msg_id: 3, in_reply_to: 1 }, form),
  ).toBeUndefined();
  expect(findResponseProblem({ type: 'read_ok', messages: null }, form)).toBeUndefined();
  expect(findResponseProblem({ type: 'read_ok' }, form)).toContain('"messages" is missing');
  expect(findResponseProblem({ type: 'read_ok', messages: ['1'] }, form)).toContain('item 0');
  expect(findResponseProblem({ type: 'read', messages: [] }, form)).toContain('"type" is "read"');
  expect(findResponseProblem({ type: 'read_ok', messages: [], key: 1 }, form)).toContain(
    'unexpected field "key"',
  );
  const polls = { type: 'poll_ok', fields: { msgs: mapOf(listOf(tuple(integer, anything))) } };
  expect(findResponseProblem({ type: 'poll_ok', msgs: { k: [[0, 'a']] } }, polls)).toBeUndefined();
  expect(findResponseProblem({ type: 'poll_ok', msgs: { k: [[0]] } }, polls)).toContain('"k"');
});
