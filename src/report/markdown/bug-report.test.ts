import { expect, test } from 'vitest';
import { rememberSecrets } from '../../base/secrets.ts';
import { createRun } from '../../search/diagnosis/recipe.case.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { RECIPE } from '../hunt/hunt.case.ts';
import { type BugReportInput, formatBugReport } from './bug-report.ts';

/** Returns the report of a crash, whose node logged a line in every second and `text` at the time of the crash. */
function formatCrash(text: string, changes: Partial<BugReportInput> = {}): string {
  const { plan, history } = createRun([], 1, { system: 'db', args: ['--sync=always'] });
  const anomalies = [{ type: 'crash', why: text, operations: [] }];
  // The report of a crash needs only these fields, whereas a complete `Results` would need a real run.
  const results = {
    valid: false,
    anomalies,
    faults: [],
    again: 'hermes fuzz --seed 1',
  } as unknown as Results;
  const lines = Array.from({ length: 1000 }, (_, line) => ({
    line,
    timeNs: line * 1e9,
    text: line === 500 ? text : `line ${line}`,
  }));
  const logs = {
    focus: { name: 'the exit of n1', timeNs: 500e9 },
    nodes: [{ node: 'n1', startNs: 0, total: 1000, lines }],
  };
  return formatBugReport({
    plan,
    results,
    history,
    logs,
    recipe: { ...RECIPE, shows: [text] },
    ...changes,
  });
}

test('has the settings, the counts and the log lines around the failure', () => {
  const report = formatCrash('out of range');
  for (const part of [
    '--sync=always',
    '7 of 9 runs',
    '0 of 6 without power:one',
    'line 499\n',
    'line 501\n',
  ])
    expect(report).toContain(part);
  expect(report).not.toMatch(/line [17]00\n/);
});

test('lists the last faults before the anomaly, and none after it', () => {
  const { history } = createRun([], 1, {});
  const nemesis = Array.from({ length: 40 }, (_, id) => ({
    f: 'start kill',
    time: id * 1e9,
    value: { id, nodes: ['n1'], links: [] },
  })) as unknown as typeof history.nemesis;
  const anomalies = [{ type: 'crash', why: '', operations: [], detail: { node: 'n1' } }];
  const report = formatCrash('', {
    history: { ...history, nemesis },
    samples: [{ type: 'exit', node: 'n1', time: 29.5e9 }],
    results: { valid: false, anomalies, serverCommand: 'db --sync' } as unknown as Results,
  });
  expect(report).toMatch(/10 earlier faults, and then:\n.* from 10000\.[^`]* 29000\.000 ms on\n`/);
  expect(report).toContain('```text\ndb --sync\n```');
});

test('lists the images of services as their versions', () => {
  const roles = { groups: [['db']], aimed: ['db'], spared: [], jobs: [], copied: [] };
  const { plan } = createRun([], 1, { services: { ...roles, images: ['redis:7.2'] } });
  expect(formatCrash('', { plan })).toMatch(/images +redis:7\.2\n/);
});

test('a run without a recipe gets its repeat command', () => {
  expect(formatCrash('', { recipe: undefined })).toContain('```text\nhermes fuzz --seed 1\n```');
});

test('masks secrets, also where it escapes or wraps text', () => {
  rememberSecrets({ DB_PASSWORD: 'top_secret value' });
  for (let padding = 0; padding < 80; padding++)
    expect(
      formatCrash(`${'x'.repeat(padding)} top_secret value at postgres://app:hunter22@db`),
    ).not.toMatch(/top|hunter/);
});

test.each([
  '@Transactional keeps #12 fixed',
  '``` <img src=x> @all [a](b)',
  '`@all` | GH-12 ``',
  'a\n\n@all\\',
  '@all at postgres://app:hunter22@db?password=hunter22',
])('the text %j occurs only in code', (text) => {
  const logs = {
    focus: { name: text, timeNs: 0 },
    nodes: [{ node: text, startNs: 0, total: 1, lines: [{ line: 0, timeNs: 0, text }] }],
  };
  const report = formatCrash(text, { logs });
  const outside = report
    .replaceAll(/^(`{3,})text\n[^]*?\n\1$/gm, '')
    .replaceAll(/(?<!`)(`+)(?!`).+?(?<!`)\1(?!`)/g, 'CODE');
  expect(outside).toMatch(/^# CODE\n[^]*surround CODE,[^]*### CODE\n/);
  expect(outside).not.toMatch(/[<@[`|\\]|[#-]12/);
});

test('keeps an image that has the name of a password, and masks an opaque value', () => {
  rememberSecrets({ DB_PASSWORD: 'valkey', LICENCE: 'a1B2c3D4e5F6g7H8i9' });
  const roles = { groups: [['db']], aimed: ['db'], spared: [], jobs: [], copied: [] };
  const { plan } = createRun([], 1, { services: { ...roles, images: ['valkey:8'] } });
  const report = formatCrash('rejected a1B2c3D4e5F6g7H8i9', { plan });
  expect(report).toMatch(/images +valkey:8\n/);
  expect(report).not.toContain('a1B2c3D4');
});

test('does not name a protocol of the built-in store as if it were the tool', () => {
  const { plan } = createRun([], 1, { system: 'hermes', protocol: 'hermes' });
  expect(formatCrash('', { plan })).toMatch(/^# `hermes protocol: /);
});
