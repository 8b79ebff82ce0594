/** Uses every control of the report's log table in Chromium. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { launchBrowser } from '../../web/playground/browser.case.ts';
import { writeReport } from './read-report.ts';

const store = testDirectory();
const MARKUP = '</td><img src=x onerror="document.title=1"><script>document.title=1</script>';

/** Records a simulated stale read with kills, adds the log of another service, and returns the report's URL. */
async function recordReport(): Promise<string> {
  const request = {
    runtime: 'sim',
    protocol: 'abd',
    nodes: 3,
    ops: 200,
    bugs: ['blind-timestamp'],
    nemesis: ['kill'],
  };
  const { signal } = new AbortController();
  const check = { timeLimitS: undefined, memoryMb: undefined };
  const options = { store, keep: 'never', allowMissingFaults: true, check } as const;
  const { directory } = await fuzzRun(
    await prepareTest(request),
    1,
    { ...options, interrupt: signal, abort: signal },
    {},
  );
  const lines = Array.from({ length: 5000 }, (_, i) => `${1 + i / 100} request ${i}\n`);
  writeFileSync(join(directory.nodes, 'etcd.a.log'), lines.join(''));
  writeFileSync(
    join(directory.nodes, 'proxy.log'),
    `0.5 \u001B[31mALERT\u001B[0m \u202E${MARKUP}\n`,
  );
  return pathToFileURL((await writeReport(directory.dir, { store, out: undefined })).file).href;
}

test('the logs are merged with faults and evidence, and can be filtered', async () => {
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => errors.push(message.text()));
  await page.goto(await recordReport());
  const logs = page.locator('.logs');
  const column = (n: number, row = ''): Promise<string[]> =>
    logs.locator(`tbody tr${row}:not([hidden]) td:nth-child(${n})`).allTextContents();

  const times = (await column(1)).map(Number);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect(await column(4, '.event')).toEqual(expect.arrayContaining(['✗ killed', '● restarted']));
  expect((await column(4, '.anomalous'))[0]).toMatch(/^✘ process/);
  expect(await logs.textContent()).toMatch(
    /etcd\.a: lines [\d,]+ to [\d,]+ \(.* s\), 4,600 omitted/,
  );

  await logs.getByRole('searchbox').fill('alert');
  expect(await column(4, '.output')).toEqual([`ALERT \\u202e${MARKUP}`]);
  expect(await logs.getByRole('status').textContent()).toMatch(/^1 of \d+ lines$/);
  await logs.getByRole('searchbox').fill('');
  await logs.getByLabel('etcd.a').uncheck();
  expect(new Set(await column(2))).toEqual(new Set(['', 'n1', 'n2', 'n3', 'proxy']));

  await page.getByRole('button', { name: 'zoom in' }).click();
  expect(await column(2)).not.toContain('proxy');
  await logs.getByRole('button').click();
  expect(await column(1)).toHaveLength(times.length);

  await logs.locator('.anomalous').first().hover();
  const positions = async (selector: string): Promise<number[]> => {
    const lines = await page.locator(selector).all();
    return Promise.all(lines.map(async (line) => Number(await line.getAttribute('x1'))));
  };
  const [cursor] = await positions('.cursor');
  expect(cursor).toBeCloseTo(Math.min(...(await positions('.axis line.wrong'))), 0);
  expect(errors).toEqual([]);
});
