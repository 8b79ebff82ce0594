/** Tests that the terminal, report.html, report.md, JUnit and the server agree about one run. */
import { readFileSync, rmSync } from 'node:fs';
import { relative } from 'node:path';
import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { listFaultIntervals } from '../../history/fault-intervals.ts';
import { pageOfRun } from '../../report/html/run-page.ts';
import { junitXml, toTestCase } from '../../report/junit.ts';
import { writeBugReport } from '../../report/markdown/write-bug-report.ts';
import { formatRun } from '../../report/run-text.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import { createApp } from './app.ts';

const store = testDirectory();

function listIntervals(text: string): string[] {
  const matches = text.replaceAll(/\s+/g, ' ').matchAll(/from ([\d.]+) to ([\d.]+) ms/g);
  return Array.from(matches, ([, from, to]) => `${from} ${to}`);
}

test('all five show the same leading anomaly, count and fault intervals', async () => {
  const request = {
    runtime: 'sim',
    protocol: 'abd',
    nodes: 3,
    ops: 1500,
    bugs: ['blind-timestamp'],
  };
  const never = new AbortController().signal;
  const check = { timeLimitS: undefined, memoryMb: undefined };
  const options = { store, keep: 'never', allowMissingFaults: true, check } as const;
  const run = await fuzzRun(
    await prepareTest(request),
    1,
    { ...options, page: pageOfRun, interrupt: never, abort: never },
    {},
  );
  const { results, history, directory } = run;
  const terminal = formatRun(run);
  const report = readFileSync(directory.report, 'utf8');
  const { file } = await writeBugReport(directory.dir, { store, out: undefined });
  const markdown = readFileSync(file, 'utf8');
  const cases = [toTestCase(results, '', history)];
  const junit = junitXml({ name: '', valid: false, why: '', cases });
  // The server then renders the report from the stored files.
  rmSync(directory.report);
  const app = createApp({ store, checkerPage: async () => '', onError: () => undefined });
  const get = async (path: string): Promise<string> =>
    (await app.request(path, { headers: { host: 'localhost' } })).text();
  const path = `/runs/${relative(store, directory.dir)}/`;
  await get(`${path}report.html`);
  const served = await get(`${path}report.html`);

  const { length } = results.anomalies;
  expect(length).toBeGreaterThan(3);
  const [, leading] = /invalid +(.*)/.exec(terminal) ?? [];
  for (const text of [terminal, markdown]) expect(text).toContain(` ${length - 2} more anomalies`);
  expect(/invalid +(.*)/.exec(markdown)?.[1]).toBe(leading);
  expect(markdown.split('\n', 1)[0]).toContain(results.anomalies[0]?.form);
  for (const text of [report, junit, served, await get('/'), await get(path)])
    expect(text).toContain(`${leading}, and ${length - 1} more anomalies`);

  const recorded = listFaultIntervals(history.nemesis).map(
    ({ fromNs, toNs }) => `${(fromNs / 1e6).toFixed(3)} ${(Number(toNs) / 1e6).toFixed(3)}`,
  );
  const near = listIntervals(junit);
  expect(near).not.toEqual([]);
  for (const text of [terminal, report, markdown, served]) {
    expect(listIntervals(text).slice(0, near.length)).toEqual(near);
    expect(recorded).toEqual(expect.arrayContaining(listIntervals(text)));
  }
  const table = report.replaceAll(/(?:<[^>]*>|\s)+/g, ' ');
  for (const interval of near) expect(table).toContain(interval);
  expect(report.indexOf('faults near')).toBeLessThan(report.indexOf('<dt>workload'));
}, 60_000);
