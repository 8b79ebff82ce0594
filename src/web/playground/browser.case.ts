/** Starts the installed Chromium for tests. */
import { spawnSync } from 'node:child_process';
import { type Browser, chromium } from 'playwright-core';

const PROGRAMS = ['chromium', 'chromium-browser', 'google-chrome', 'chrome'];

export function launchBrowser(): Promise<Browser> {
  const [executablePath] = spawnSync('which', PROGRAMS, { encoding: 'utf8' }).stdout.split('\n');
  if (!executablePath) throw new Error(`No browser found: expected one of ${PROGRAMS.join(', ')}.`);
  return chromium.launch({ executablePath, args: ['--no-sandbox'] });
}
