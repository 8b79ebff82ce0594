/**
 * Measures the playground's frame rate and longest frame gap with a seven-node cluster. Run `npm run build` first, and
 * use an idle machine.
 *
 *     node bench/frames.ts [path to Chromium]
 */
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

/** A script for the page that collects frame timestamps for five seconds. */
const COLLECT_FRAMES = `new Promise((done) => {
  const all = [];
  const draw = (now) => {
    all.push(now);
    if (now - all[0] < 5000) requestAnimationFrame(draw);
    else done(all);
  };
  requestAnimationFrame(draw);
})`;
const page = fileURLToPath(new URL('../dist/page.html', import.meta.url));
const browser = await chromium.launch({ executablePath: process.argv[2] ?? '/usr/bin/chromium' });
for (const width of [1280, 390])
  for (const protocol of ['hermes', 'raft']) {
    const tab = await browser.newPage({ viewport: { width, height: 900 } });
    await tab.goto(`file://${page}#protocol=${protocol}&nodes=7&seed=3`);
    await tab.waitForTimeout(1000);
    const times = await tab.evaluate<number[]>(COLLECT_FRAMES);
    const gaps = times.slice(1).map((time, i) => time - (times[i] as number));
    const rate = (1000 * gaps.length) / gaps.reduce((sum, gap) => sum + gap, 0);
    console.log(
      `${protocol}, ${width} px: ${rate.toFixed(1)} frames/s, longest gap ${Math.max(...gaps).toFixed(1)} ms`,
    );
    await tab.close();
  }
await browser.close();
