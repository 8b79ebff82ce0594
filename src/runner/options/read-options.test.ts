import { expect, test } from 'vitest';
import { formatOptions } from './format-options.ts';
import { OPTIONS } from './option-table.ts';
import { findOption, readFlags, readOptions } from './read-options.ts';

test('every field and flag names its own option', () => {
  for (const [field, { flag }] of Object.entries(OPTIONS)) {
    expect(findOption(OPTIONS, field)?.[0]).toBe(field);
    expect(findOption(OPTIONS, flag)?.[0]).toBe(field);
  }
});

test('an object and the flags give the same options', () => {
  const given = { target: 'etcd', timeLimit: 30, concurrency: 8, spare: 'a,b', maxOutageS: 1.5 };
  const flags = {
    target: 'etcd',
    'time-limit': 30,
    concurrency: '8',
    spare: ['a', 'b'],
    'max-outage': '1.5',
  };
  expect(readOptions(OPTIONS, given)).toEqual(readFlags(OPTIONS, flags));
  expect(formatOptions(OPTIONS, readOptions(OPTIONS, given)).join(' ')).toBe(
    '--target etcd --concurrency 8 --time-limit 30 --spare a,b --max-outage 1.5',
  );
});

test('paths are relative to the file, and names stay names', () => {
  const given = { compose: 'c.yaml', target: 'etcd', workload: 'w.sql', nemesis: ['kill', 'f.ts'] };
  expect(readOptions(OPTIONS, given, '/tests')).toEqual({
    compose: ['/tests/c.yaml'],
    system: 'etcd',
    workload: '/tests/w.sql',
    nemesis: ['kill', '/tests/f.ts'],
  });
});

test.each([
  [{ ops: 'many' }, 'Invalid option ops "many": expected a number.'],
  [{ races: 'yes' }, 'Invalid option races "yes": expected true or false.'],
  [{ address: { password: 'secret' } }, 'Invalid option address: expected a string.'],
])('rejects %j', (given, message) => {
  expect(() => readOptions(OPTIONS, given)).toThrow(message);
});
