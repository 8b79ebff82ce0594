/** Tests every form, button and link of `hermes serve` in Chromium, which sets the security headers itself. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { launchBrowser } from '../playground/browser.case.ts';
import { runFigure } from '../../report/charts/throughput-figure.ts';
import { pageOfRun } from '../../report/html/run-page.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import { pageText } from '../../kv/scene/page-text.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { unpackRuns } from './archive.ts';
import { listen, type RunningServer } from './listen.ts';

const directory = testDirectory();
const store = join(directory, 'histories');
/** Failed requests, script errors and policy violations, which no test may cause. */
const errors: string[] = [];
let serving: RunningServer;
let browser: Browser;
let page: Page;
let valid: string;
let invalid: string;

/** Records a simulated run with its report and chart, and returns its path in the store. */
async function record(seed: number, bugs: readonly string[]): Promise<string> {
  const request = { runtime: 'sim', protocol: 'abd', nodes: 3, ops: 200, bugs };
  const never = new AbortController().signal;
  const check = { timeLimitS: undefined, memoryMb: undefined };
  const options = { store, keep: 'never', allowMissingFaults: true, check } as const;
  const { directory } = await fuzzRun(
    await prepareTest(request),
    seed,
    { ...options, draw: runFigure, page: pageOfRun, interrupt: never, abort: never },
    {},
  );
  return relative(store, directory.dir);
}

/** Creates a minimal run that is older than the recorded ones. */
function addOldRun(seed: number): string {
  const id = `old/20200101T000000Z-${seed}`;
  mkdirSync(join(store, id), { recursive: true });
  writeFileSync(join(store, id, 'history.jsonl'), '{"hermes":1}\n');
  writeFileSync(join(store, id, 'results.json'), '{"valid":true}');
  return id;
}

beforeAll(async () => {
  valid = await record(7, []);
  invalid = await record(1, ['blind-timestamp']);
  for (let seed = 1000; seed < 1100; seed++) addOldRun(seed);
  serving = await listen(
    { store, checkerPage: pageText, onError: (error) => errors.push(String(error)) },
    0,
  );
  browser = await launchBrowser();
  page = await browser.newPage({ baseURL: serving.url });
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => {
    // Chromium also requests an icon for sandboxed files, which may not load anything from the server.
    if (message.type() === 'error' && !message.location().url.endsWith('/favicon.ico'))
      errors.push(message.text());
  });
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(async () => {
  await browser?.close();
  serving?.server.close();
});

function click(role: 'button' | 'link', name: string | RegExp, on = page): Promise<void> {
  return on.getByRole(role, { name }).first().click();
}

async function choose(...ids: string[]): Promise<void> {
  for (const id of ids) await page.getByLabel(`select ${id}`, { exact: true }).check();
}

async function save(name: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent('download'), click('link', name)]);
  return download.path();
}

function expectRows(rows: number, on = page): Promise<void> {
  return expect.poll(() => on.locator('tr.run').count(), { timeout: 30_000 }).toBe(rows);
}

test('the search filters by text, verdict and workload, and the list is paged', async () => {
  await page.goto('/');
  await click('link', 'older →');
  await expectRows(2);
  await click('link', '← newer');
  await expectRows(100);
  await page.waitForLoadState();
  await page.keyboard.press('/');
  await page.keyboard.type('abd');
  await expectRows(2);
  await page.getByLabel('verdict').selectOption('invalid');
  await expectRows(1);
  await page.getByLabel('workload').selectOption('old');
  await click('link', 'Show all');
  await expectRows(100);
  await page.getByLabel('Search').fill('abd');
  await page.getByLabel('Search').press('Enter');
  await page.waitForURL('/?q=abd&verdict=&workload=');
  await expectRows(2);
});

test('the search form works without scripts', async () => {
  const plain = await browser.newPage({ baseURL: serving.url, javaScriptEnabled: false });
  await plain.goto('/?verdict=invalid');
  await plain.getByLabel('verdict').selectOption('');
  await plain.getByLabel('Search').fill('abd');
  await click('button', 'Search', plain);
  await expectRows(2, plain);
  await plain.close();
});

test('"Compare two" needs two runs, and shows their charts', async () => {
  await page.goto('/?q=abd');
  await choose(valid);
  expect(await page.getByRole('button', { name: 'Compare two' }).isDisabled()).toBe(true);
  await choose(invalid);
  await click('button', 'Compare two');
  await page.waitForURL(/\/compare\?/);
  const loaded = await page
    .locator('img')
    .evaluateAll((images) => images.map((image) => Reflect.get(image, 'naturalWidth') > 0));
  expect(loaded).toEqual([true, true]);
});

test('a report opens in its sandbox, where its buttons and links work', async () => {
  await page.goto('/?verdict=invalid');
  await click('link', /invalid/);
  await page.waitForURL(/report\.html$/);
  const step = page.locator('.step-count').first();
  const last = await step.innerText();
  await click('button', '← back');
  expect(await step.innerText()).not.toBe(last);
  await click('button', 'next →');
  expect(await step.innerText()).toBe(last);
  const chart = page.locator('svg.zoomable');
  const whole = await chart.innerHTML();
  for (const button of await page.locator('.tools button').all()) await button.click();
  expect(await chart.innerHTML()).not.toBe(whole);
  await page.locator('a[href="plan.json"]').click();
  await page.getByText('hermes-plan/1').waitFor();
});

test("a run's page opens its files and downloads the report and the archive", async () => {
  await page.goto('/?q=abd');
  await click('link', `files of ${valid},`);
  const report = readFileSync(join(store, valid, 'report.html'), 'utf8');
  expect(readFileSync(await save('Save the report'), 'utf8')).toBe(
    report.replace(/<nav [^]*?<\/nav>/, ''),
  );
  await unpackRuns(await save('Save the whole run'), join(directory, 'other'));
  expect(readFileSync(join(directory, 'other', valid, 'report.html'), 'utf8')).toBe(report);
  await click('link', 'Open the report');
  await page.waitForURL(/report\.html$/);
  await page.goBack();
  await click('link', 'nodes');
  await page.waitForURL(/nodes\/$/);
  const [log] = await Promise.all([page.waitForResponse(/n1\.log$/), click('link', 'n1.log')]);
  expect(log.status()).toBe(200);
});

test('a missing report is written for the download, and its copy has no dead link', async () => {
  rmSync(join(store, invalid, 'report.html'));
  await page.goto(`/runs/${invalid}/`);
  const copy = join(directory, 'copy.html');
  copyFileSync(await save('Save the report'), copy);
  await page.goto(`file://${copy}`);
  expect(await page.locator('h1').innerText()).toContain('invalid: key');
  expect(await page.locator('a:not([href^="#"], [href^="https:"])').count()).toBe(0);
});

test('the menu and the search select runs by their verdicts', async () => {
  const killed = join(store, addOldRun(3000));
  rmSync(join(killed, 'results.json'));
  utimesSync(join(killed, 'history.jsonl'), 0, 0);
  const weak = join(store, addOldRun(3001));
  const faults = [
    { kind: 'pause', startMs: 1 },
    { kind: 'kill', startMs: null },
  ];
  writeFileSync(join(weak, 'plan.json'), JSON.stringify({ faults }));
  writeFileSync(join(weak, 'results.json'), JSON.stringify({ valid: true, weak: true, faults }));
  const expectOnly = (text: RegExp): Promise<void> =>
    expect
      .poll(() => page.locator('tr.run').allInnerTexts(), { timeout: 30_000 })
      .toEqual([expect.stringMatching(text)]);
  await page.goto('/');
  await page.getByLabel('verdict').selectOption('unchecked');
  await expectOnly(/unchecked[^]*3000/);
  await page.getByLabel('verdict').selectOption('weak');
  await expectOnly(/valid \(weak\)[^]*\spause\s+3001/);
  await page.goto('/');
  await page.getByLabel('Search').fill('abd valid');
  await expectOnly(/✔ valid/);
  for (const dir of [killed, weak]) rmSync(dir, { recursive: true });
});

test('"Remove" asks for confirmation, both from the list and from a run\'s page', async () => {
  const ids = [addOldRun(2000), addOldRun(2001), addOldRun(2002)] as const;
  const stored = (): boolean[] => ids.map((id) => existsSync(join(store, id)));
  await page.goto(`/runs/${ids[0]}/`);
  await click('link', 'Remove…');
  await click('link', 'Cancel');
  await page.waitForURL('/');
  expect(stored()).toEqual([true, true, true]);
  await page.goto('/?q=z-200');
  await choose(ids[1], ids[2]);
  await click('button', 'Remove…');
  await click('button', 'Remove 2 runs');
  await page.waitForURL('/');
  expect(stored()).toEqual([true, false, false]);
  await page.goto(`/runs/${ids[0]}/`);
  await click('link', 'Remove…');
  await click('button', 'Remove 1 run');
  await page.waitForURL('/');
  expect(stored()).toEqual([false, false, false]);
});

test('the linked checker page checks a history', async () => {
  await page.goto('/?q=abd');
  await click('link', 'check a history in the browser');
  await page.locator('input[type=file]').setInputFiles(join(store, invalid, 'history.jsonl'));
  await page.frameLocator('iframe.report').getByText('invalid: key').first().waitFor();
  expect(page.url()).toContain('/page');
});
