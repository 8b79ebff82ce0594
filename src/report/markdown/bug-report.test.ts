import { homedir } from 'node:os';
import { resolve } from 'node:path';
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
    nodes: [{ node: 'n1', startNs: 0, total: 1000, fatalLine: 500, lines }],
  };
  return formatBugReport({
    plan,
    results,
    history,
    logs,
    recipe: { ...RECIPE, shows: [text] },
    dir: 'histories/recipe-1',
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

/** Returns the report of a crash of n1 at 29.5 s. A kill begins in every second, and only the third affects n1. */
function formatKills(
  results: Partial<Results> = {},
  changes: Partial<BugReportInput> = {},
): string {
  const { history } = createRun([], 1, {});
  const nemesis = Array.from({ length: 40 }, (_, id) => ({
    f: 'start kill',
    time: id * 1e9,
    value: { id, nodes: [id === 2 ? 'n1' : 'n2'], links: [] },
  })) as unknown as typeof history.nemesis;
  const anomalies = [{ type: 'crash', why: '', operations: [], detail: { node: 'n1' } }];
  return formatCrash('', {
    history: { ...history, nemesis },
    samples: [{ type: 'exit', node: 'n1', time: 29.5e9 }],
    results: {
      valid: false,
      anomalies,
      faults: [],
      nodes: ['n1'],
      again: '',
      ...results,
    } as unknown as Results,
    ...changes,
  });
}

test("lists the last faults and the one on the anomaly's node in order, and none after it", () => {
  expect(formatKills()).toMatch(
    /9 earlier faults omitted\n.*n1.* from 2000\..*\n.* from 10000\.[^`]* 29000\.000 ms on\n +29500\.000 ms +the anomaly is observed\n`/,
  );
});

test('names the leader at the time of the anomaly', () => {
  const polledLeaders = [1, 20, 31].map((second, i) => ({
    node: `n${i + 1}`,
    sinceMs: second * 1000,
  }));
  const report = formatKills({ polledLeaders });
  expect(report).toContain(
    'n2 was reported as the leader since 20000.000 ms, and had replaced n1, on which the anomaly occurred',
  );
  expect(report).not.toContain('n3 is reported');
});

test('does not say that a deposed leader replaced its successor', () => {
  const polledLeaders = ['n1', 'n2', 'n1'].map((node, i) => ({ node, sinceMs: i * 10_000 }));
  expect(formatKills({ polledLeaders })).toContain(
    'n1, on which it occurred, was reported as the leader again since 20000.000 ms, although n2 had replaced it by 10000.000 ms',
  );
});

test('has the log from before the fault until the anomaly, within the size of an issue', () => {
  const lines = Array.from({ length: 4000 }, (_, i) => ({
    line: i + 1,
    timeNs: i * 1e7,
    text: `line ${i} ${'x'.repeat(490)}`,
  }));
  const nodes = ['n1', 'n2', 'n3'].map((node) => ({ node, startNs: 0, total: 4000, lines }));
  const servers = nodes.map(({ node }) => ({
    node,
    command: 'db',
    files: { a: 'y'.repeat(50_000) },
  }));
  const report = formatKills(
    { servers },
    { logs: { focus: { name: 'the exit', timeNs: 29.5e9 }, nodes } },
  );
  expect(report).toMatch(/line 198 .*\n[^`]*line 203 [^`]*lines omitted[^`]*line 2950 /);
  expect(report).not.toMatch(/line 29[89]\d /);
  expect(report.length).toBeLessThan(65_536);
});

test("has each node's command and files, or the one command that an earlier release stored", () => {
  const servers = ['n1', 'n2'].map((node) => ({
    node,
    command: `${homedir()}/db --id ${node}`,
    files: { 'db.conf': `id = ${node}\n` },
  }));
  expect(formatKills({ servers })).toMatch(
    /\n~\/db --id n2\n```\n\n`db.conf`.*\n\n```text\nid = n2\n```/,
  );
  expect(formatKills({ serverCommand: 'db --sync' })).toContain('```text\ndb --sync\n```');
});

test('names the files to attach, but no private key', () => {
  const target = { path: resolve('db.ts'), sha256: '' };
  const { plan } = createRun([], 1, { target, flags: { key: resolve('client.key') } });
  expect(formatCrash('', { plan })).toMatch(
    /\nhistories\/recipe-1\/\ndb\.ts\n```[^]*\nhermes replay recipe-1\n/,
  );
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
  const servers = [{ node: text, command: text, files: { [text]: text } }];
  const polledLeaders = [{ node: text, sinceMs: 0 }];
  const report = `${formatCrash(text, { logs })}${formatKills({ servers, polledLeaders })}`;
  const outside = report
    .replaceAll(/^(`{3,})text\n[^]*?\n\1$/gm, '')
    .replaceAll(/(?<!`)(`+)(?!`).+?(?<!`)\1(?!`)/g, 'CODE');
  expect(outside).toMatch(/^# CODE\n[^]*lead to CODE,[^]*### CODE\n/);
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
