import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { readConfigArguments } from './config-file.ts';

const dir = testDirectory();

const text = { type: 'option' } as const;
const fuzz = {
  nodes: { ...text, exclusive: ['node'] },
  node: { ...text, char: 'n' },
  ops: text,
  runs: { ...text, aliases: ['test-count'] },
  nemesis: text,
  'time-limit': text,
  report: { type: 'boolean', allowNo: true },
  keep: { type: 'boolean' },
  model: text,
  store: text,
} as const;
const known = {
  commands: [
    { id: 'fuzz', flags: fuzz },
    { id: 'check', flags: { steps: text, store: text } },
    { id: 'cluster:up', flags: { links: text } },
  ],
};

function added(content: object | string, typed = '', ending = 'json'): Promise<string[]> {
  const file = join(dir, `${Math.random()}.${ending}`);
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
  const argv = typed.split(' ').filter((word) => word !== '');
  return readConfigArguments(file, { id: 'fuzz', argv, flags: fuzz }, known);
}

test('appends per-command and top-level flags to the typed arguments', async () => {
  const content = {
    store: 'runs',
    fuzz: { nodes: 3, nemesis: ['kill', 'pause'], timeLimit: 5, report: false, keep: false },
    check: { steps: 9 },
    'cluster up': { links: 'loopback' },
  };
  expect(await added(content, '--ops 5')).toEqual(
    '--store=runs --nodes=3 --nemesis=kill --nemesis=pause --time-limit=5 --no-report'.split(' '),
  );
  expect(await added({ fuzz: { keep: true } }, 'a -- b')).toEqual(['--keep']);
});

test.each(['--nodes 5', '--nodes=5', '-n n1', '-nn1', '--node n1'])(
  '%s overrides the config file',
  async (typed) => expect(await added({ fuzz: { nodes: 3 } }, typed)).toEqual([]),
);

test('an alias or a negation of a flag also overrides the config file', async () => {
  const content = { fuzz: { runs: 3, report: true } };
  expect(await added(content, '--test-count 2 --no-report')).toEqual([]);
});

test('applies a model to a run only if it is in the section of the command', async () => {
  expect(await added({ model: 'queue' })).toEqual([]);
  expect(await added({ fuzz: { model: 'queue' } })).toEqual(['--model=queue']);
});

test('accepts the alias of a flag as a key', async () => {
  expect(await added({ fuzz: { testCount: 3 } })).toEqual(['--runs=3']);
  expect(await added({ 'test-count': 3 })).toEqual(['--runs=3']);
});

test('accepts a config file written in code', async () => {
  expect(await added('export default { fuzz: { ops: 2 * 3 as number } };', '', 'ts')).toEqual([
    '--ops=6',
  ]);
});

test.each([
  [{ fuz: {} }, '"fuz" is neither a command nor a flag.', 'Did you mean "fuzz"?'],
  [{ fuzz: { opss: 1 } }, 'hermes fuzz has no flag --opss.', 'Did you mean "ops"?'],
  [{ check: { ops: 1 } }, 'hermes check has no flag --ops.', undefined],
  [
    { fuzz: { nodes: { a: 1 } } },
    '--nodes must be a string, a number, or a list of them.',
    undefined,
  ],
  [{ fuzz: { keep: 'yes' } }, '--keep must be true or false.', undefined],
  [
    [],
    'does not contain an object.',
    'Expected flags by command, such as { "fuzz": { "nodes": 3 } }.',
  ],
  ['{', 'cannot be read: ', 'Expected flags by command, such as { "fuzz": { "nodes": 3 } }.'],
])('rejects %j', async (content, message, hint) => {
  const error = await added(content).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({
    name: 'UserError',
    message: expect.stringContaining(message),
    hint,
  });
});
