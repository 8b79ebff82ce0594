/**
 * Regression schedules, each of which must always fail with its bug and never without it. They are written by
 * `hermes-bugs.test.ts`, or by hand from the output of a failing test.
 */
import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Protocol } from '../protocols/protocol.ts';
import { FIXED, SCRIPTED, SCRIPTED_OPTIONS } from './hermes.case.ts';
import { RELIABLE } from './membership.case.ts';
import { replay } from './replay.ts';
import { parseRun } from './run-text.ts';
import { toReplayOptions } from './simulate.case.ts';

const directory = new URL('found/', import.meta.url);
const files = globSync('*.txt', { cwd: directory }).toSorted();

test.each(files)('%s', (file) => {
  const text = readFileSync(new URL(file, directory), 'utf8');
  const { protocol: name, config, steps } = parseRun(text);
  const protocol = [FIXED, SCRIPTED, RELIABLE].find((p) => p.name === name) as Protocol;
  const settle = /^# progress/m.test(text);
  const options = toReplayOptions({ ...SCRIPTED_OPTIONS, settle, maxSettleSteps: 3000 });
  const withoutBug = replay(protocol, { ...config, bugs: [] }, steps, options);
  expect(withoutBug.failure).toBeUndefined();
  if (config.bugs.length === 0) return;
  const { failure, applied } = replay(protocol, config, steps, options);
  expect(applied).toEqual(steps);
  expect(text).toContain(`\n# ${failure?.kind} ${failure?.name}: ${failure?.message}`);
});
