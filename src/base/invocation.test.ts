import { afterEach, expect, test } from 'vitest';
import { rewriteCommands, setInvocation } from './invocation.ts';

afterEach(() => setInvocation('hermes', []));
const COMMANDS = ['fuzz', 'cluster up', 'cluster down', 'bugs'];

test('rewrites commands to match how the program was invoked', () => {
  setInvocation('npx hermes', COMMANDS);
  expect(rewriteCommands('hermes bugs lists them; (hermes cluster up)\n$ hermes --help')).toBe(
    'npx hermes bugs lists them; (npx hermes cluster up)\n$ npx hermes --help',
  );
  expect(rewriteCommands(rewriteCommands('hermes fuzz --seed 1'))).toBe('npx hermes fuzz --seed 1');
});

test.each([
  'hermes, 5 nodes',
  'hermes fuzz · seed 1',
  'hermes fuzzes',
  'a fault in hermes',
  './bin/hermes fuzz',
  'npx --no -- hermes fuzz',
  'see npx\n    --no --\n    hermes fuzz',
  'node hermes/bin/run.js fuzz',
])('leaves %s unchanged', (text) => {
  setInvocation('npx hermes', COMMANDS);
  expect(rewriteCommands(text)).toBe(text);
});

test('changes nothing when invoked as hermes', () => {
  setInvocation('hermes', COMMANDS);
  expect(rewriteCommands('hermes fuzz')).toBe('hermes fuzz');
});

test("does not repeat Bun's launcher", () => {
  setInvocation('bunx --no-install hermes', ['fuzz']);
  expect(rewriteCommands(rewriteCommands('hermes fuzz'))).toBe('bunx --no-install hermes fuzz');
});
