/** Every old name of a flag keeps its meaning, wherever it can be written. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Parser } from '@oclif/core';
import { describe, expect, test } from 'vitest';
import { sourceConfig } from '../../scripts/docs/write.ts';
import { OPTIONS } from '../runner/options/option-table.ts';
import { readOptions } from '../runner/options/read-options.ts';
import { testDirectory } from '../history/directory.case.ts';
import { toCheckJob } from '../report/check-flags.ts';
import { readConfigArguments } from './config-file.ts';
import { readTestFlags } from './test-flags.ts';
import { parseBudgetSeconds } from './time-budget.ts';

const dir = testDirectory();
const config = await sourceConfig();

/** Returns the flags of a command line, with the defaults of a config file that has this content. */
async function parse(
  id: string,
  argv: readonly string[],
  content: object = {},
): Promise<Record<string, unknown>> {
  const file = join(dir, 'hermes.config.json');
  writeFileSync(file, JSON.stringify(content));
  const { flags } = await config.findCommand(id, { must: true }).load();
  const added = await readConfigArguments(file, { id, argv, flags }, config);
  return (await Parser.parse([...argv, ...added], { flags })).flags;
}

const TLS = ['--address', 'redis://db'];

describe.each([
  { id: 'check', old: 'time-limit', name: 'check-time-limit', value: 5 },
  { id: 'check', old: 'memory', name: 'check-memory', value: '1g' },
  { id: 'explore', old: 'memory', name: 'check-memory', value: '1g' },
  { id: 'shrink', old: 'time-limit', name: 'for', value: '5' },
  { id: 'maelstrom:shrink', old: 'time-limit', name: 'for', value: '5' },
  { id: 'fuzz', old: 'key', name: 'tls-key', value: 'k.pem', rest: TLS },
  { id: 'hunt', old: 'key', name: 'tls-key', value: 'k.pem', rest: TLS },
  { id: 'cluster:up', old: 'key', name: 'tls-key', value: 'k.pem', rest: TLS },
  { id: 'replay', old: 'trace', name: 'verify-trace', value: true },
  { id: 'bench', old: 'trace', name: 'request-file', value: 'requests.txt' },
])('$id --$old is --$name', ({ id, old, name, value, rest = [] }) => {
  const toArgument = (flag: string): string =>
    value === true ? `--${flag}` : `--${flag}=${value}`;

  test('on the command line', async () => {
    expect(await parse(id, [...rest, toArgument(old)])).toMatchObject({ [name]: value });
  });

  test('in a config file, at the top level and in the section', async () => {
    for (const content of [{ [old]: value }, { [id]: { [old]: value } }])
      expect(await parse(id, rest, content)).toMatchObject({ [name]: value });
  });

  test('either name on the command line overrides the other in a config file', async () => {
    const other = value === true ? true : '77';
    for (const [typed, written] of [
      [old, name],
      [name, old],
    ] as const) {
      const flags = await parse(id, [...rest, toArgument(typed)], { [id]: { [written]: other } });
      expect(flags).toMatchObject({ [name]: value });
    }
  });
});

test('top-level keys do not reach the commands that have since gained their names', async () => {
  const content = { expect: 'serializable', checkTimeLimit: 1, checkMemory: 16, for: '8h' };
  for (const id of ['check', 'explore', 'shrink', 'maelstrom:shrink'])
    expect(await parse(id, [], content), id).toEqual(await parse(id, []));
});

test('fuzz(), x-hermes and test files accept both names of the private key', async () => {
  for (const name of ['key', 'tlsKey', 'tls-key']) {
    expect(readOptions(OPTIONS, { [name]: 'k.pem' })).toEqual({ key: 'k.pem' });
    const file = join(dir, `${name}.hermes.js`);
    const code = 'actions: { a() {} }, observe() {}, always: { holds: () => true }';
    writeFileSync(file, `export default { address: 'redis://db', '${name}': 'k.pem', ${code} };`);
    expect((await readTestFlags(file)).get('tls-key')).toBe(join(dir, 'k.pem'));
  }
});

test('plain numbers keep their units', () => {
  expect(['900', '15m'].map(parseBudgetSeconds)).toEqual([900, 900]);
  expect(() => parseBudgetSeconds('0')).toThrow('Invalid --for "0"');
  for (const checkMemory of [2048, '2048', '2g'])
    expect(readOptions(OPTIONS, { checkMemory })).toEqual({ checkMemoryMb: 2048 });
});

test('check --expect takes consistency models and checkers, and its old name only models', () => {
  const request = (flags: object): object => toCheckJob({ algorithm: 'auto', ...flags }).request;
  const models = { consistencyModels: ['serializable'], checkers: undefined };
  expect(request({ expect: ['serializable'] })).toMatchObject(models);
  expect(request({ 'consistency-models': ['serializable'] })).toMatchObject(models);
  expect(request({ expect: ['pram'], checker: ['stats'] })).toMatchObject({
    consistencyModels: undefined,
    checkers: ['stats', 'pram'],
  });
  expect(request({ expect: ['serializable,bank'] })).toMatchObject({ checkers: ['bank', 'elle'] });
  // The check rejects this model once it knows what the history contains.
  expect(request({ 'consistency-models': ['linearizable'] })).toMatchObject({
    consistencyModels: ['linearizable'],
    checkers: undefined,
  });
  expect(() => request({ expect: ['linearisable'] })).toThrow('"linearisable"');
});
