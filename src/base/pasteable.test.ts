import { afterEach, expect, test } from 'vitest';
import { pasteable, startedAs } from './pasteable.ts';

afterEach(() => startedAs('hermes', []));
const COMMANDS = ['fuzz', 'cluster up', 'cluster down', 'bugs'];

test('rewrites commands to match how the program was invoked', () => {
  startedAs('npx hermes', COMMANDS);
  expect(pasteable('hermes bugs lists them; (hermes cluster up)\n$ hermes --help')).toBe(
    'npx hermes bugs lists them; (npx hermes cluster up)\n$ npx hermes --help',
  );
  expect(pasteable(pasteable('hermes fuzz --seed 1'))).toBe('npx hermes fuzz --seed 1');
});

test.each([
  'hermes, 5 nodes',
  'hermes fuzz · seed 1',
  'hermes fuzzes',
  'a fault in hermes',
  './bin/hermes fuzz',
  'node hermes/bin/run.js fuzz',
])('leaves %s unchanged', (text) => {
  startedAs('npx hermes', COMMANDS);
  expect(pasteable(text)).toBe(text);
});

test('changes nothing when invoked as hermes', () => {
  startedAs('hermes', COMMANDS);
  expect(pasteable('hermes fuzz')).toBe('hermes fuzz');
});
