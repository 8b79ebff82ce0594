/** Tests how a file check reports the mistakes in a user's model or checker. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkText, dir, edn } from './external.case.ts';

const HISTORY = edn('0 write 1', '1 read nil -> 1');
const VALID_MODEL = ["name: 'mine',", 'init: 0,', 'key: String,', 'step: (s: number) => s,'];

/** The members start on line 2. */
function save(name: string, members: readonly string[]): string {
  const path = join(dir, `${name}.ts`);
  writeFileSync(path, ['export default {', ...members, '};'].join('\n'));
  return path;
}

test.each([
  ['partition', "'key'", 'must be a function'],
  ['nondeterministic', "'yes'", 'must be true or false'],
  ['observed', "'later'", 'must be "early" or "late"'],
])('rejects a model whose %s is %s', async (member, value, message) => {
  const model = save(member, [...VALID_MODEL, `${member}: ${value},`]);
  expect(await checkText(HISTORY, { model })).toBe(
    `rejected: ${model}: "${member}" of the model ${message}.`,
  );
});

test('notes a member that seems to be misspelled, but not a helper', async () => {
  const model = save('typo', [...VALID_MODEL, 'partiton: String,', 'describe: String,']);
  const output = await checkText(HISTORY, { model });
  expect(output).toMatch(/^true\n[^]*"partiton" of the model is ignored; did you mean "partition"/);
  expect(output).not.toContain('describe');
});

test("reports a model's exception with its file and line", async () => {
  const model = save('model', [...VALID_MODEL, "partition: () => JSON.parse('{'),"]);
  expect(await checkText(HISTORY, { model })).toMatch(/^unknown\n.*JSON.*model\.ts:6\)/);
});

test("reports a checker's exception with its file and line", async () => {
  const checker = save('checker', ["name: 'mine',", "check() { throw new Error('oh'); },"]);
  expect(await checkText(HISTORY, { customCheckers: [checker] })).toMatch(
    /^unknown\nThe checker mine failed: oh \(at .*checker\.ts:3\)/,
  );
});
