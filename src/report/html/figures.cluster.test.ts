/** Zooms and scrolls the charts of a report in Chromium. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { start } from '../../cli/start.case.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { launchBrowser } from '../../web/playground/browser.case.ts';

let browser: Browser;
beforeAll(async () => {
  browser = await launchBrowser();
});
afterAll(async () => browser?.close());

async function openReport(flags: string, width: number): Promise<Page> {
  const store = testDirectory();
  await start(`fuzz --runtime sim --nodes 3 --store ${store} ${flags}`.split(' ')).ended;
  const page = await browser.newPage({ viewport: { width, height: 900 } });
  await page.goto(pathToFileURL(join(store, 'latest/report.html')).href);
  return page;
}

test('a zoomed chart has larger dots, whole labels, and no gap between adjacent partitions', async () => {
  const page = await openReport('--protocol raft --seed 1', 1100);
  const chart = page.locator('svg.zoomable');
  await chart.focus();
  for (const key of ['+', '+', ...Array<string>(5).fill('ArrowLeft')]) await chart.press(key);
  const measured = await page.evaluate<Record<string, unknown>>(`{
    const svg = document.querySelector('svg.zoomable');
    const measure = (selector) => [...svg.querySelectorAll(selector)].map((each) => each.getBBox());
    const bars = measure('rect.bar.partition[visibility=visible]');
    const gaps = bars.slice(1).map(({ x }, i) => x - bars[i].x - bars[i].width);
    ({
      dot: getComputedStyle(svg.querySelector('.dots.ok')).strokeWidth,
      left: Math.min(...measure('text.node').map(({ x }) => x)),
      gap: Math.min(...gaps.map(Math.abs)),
    });
  }`);
  expect(measured['dot']).toBe('4px');
  expect(measured['left']).toBeGreaterThanOrEqual(0);
  expect(measured['gap']).toBeLessThan(1.5);
});

test('a zoomed chart shows the true length of a short fault and finer latencies, and dragging selects nothing', async () => {
  const page = await openReport(
    '--protocol raft --nemesis kill --time-limit 100 --rate 50 --seed 1',
    1100,
  );
  const chart = page.locator('svg.zoomable');
  await chart.scrollIntoViewIfNeeded();
  const tooltips = await chart.locator('g.fault > title').allTextContents();
  const lengths = tooltips.map((text) => Number(/, ([\d.]+) ms from/.exec(text)?.[1] ?? Infinity));
  const shortest = chart.locator('rect.bar').nth(lengths.indexOf(Math.min(...lengths)));
  const { x = 0, y = 0 } = (await shortest.boundingBox()) ?? {};
  await page.mouse.move(x - 5, y - 60);
  await page.mouse.down();
  await page.mouse.move(x + 8, y + 200, { steps: 3 });
  await page.mouse.up();
  expect(await page.evaluate('String(getSelection())')).toBe('');
  const ticks = await chart.locator('> g:first-child text').all();
  const [x0 = 0, x1 = 0] = await Promise.all(
    ticks.map(async (tick) => Number(await tick.getAttribute('x'))),
  );
  const [s0 = 0, s1 = 0] = await Promise.all(
    ticks.map(async (tick) => Number(await tick.textContent())),
  );
  const drawnMs = (Number(await shortest.getAttribute('width')) * 1000 * (s1 - s0)) / (x1 - x0);
  expect(Math.abs(drawnMs - Math.min(...lengths))).toBeLessThan(2);
  const columns = new Set((await chart.locator('.dots.ok').getAttribute('d'))?.match(/M\d+/g));
  // The dragged period has seven columns of the whole chart.
  expect(columns.size).toBeGreaterThan(14);
  expect(await chart.locator('path[transform]').count()).toBe(0);
});

test('no bar covers the label of a row on a narrow screen', async () => {
  const page = await openReport('--protocol abd --bug blind-timestamp --ops 200 --seed 1', 390);
  const figure = page.locator('svg.window').first();
  await figure.scrollIntoViewIfNeeded();
  const covering = await page.evaluate<unknown[]>(`(async () => {
    const svg = document.querySelector('svg.window');
    svg.parentElement.scrollLeft = 200;
    await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
    return [...svg.querySelectorAll('text.node')].map((label) => {
      const { right, bottom } = label.getBoundingClientRect();
      const top = document.elementFromPoint(right + 1, bottom - 3);
      return top.parentNode === label.parentNode && top.getAttribute('class');
    });
  })()`);
  expect(new Set(covering)).toEqual(new Set(['page label']));
});
