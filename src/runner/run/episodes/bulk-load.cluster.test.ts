/** Runs one fault with large values on a store that mishandles only those. */
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { prepareTest } from '../../../extensions/extensions.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { isLargeValueKey } from '../../clients/send.ts';
import { fuzzRun } from '../../fuzz-run.ts';
import { makePlan } from '../../plan/make-plan.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const TIMEOUT_MS = 60_000;
const TARGET = join(import.meta.dirname, '../fixtures/snapshot-store.case.ts');
const FLAGS = { system: TARGET, runtime: 'process', nodes: 2, rate: '20', timeLimitS: 2 };
const FAULT: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'pause',
  shape: 'one',
  atNs: 0,
  forNs: 2e9,
  nodes: ['n2'],
  links: [],
  params: {},
  during: [{ type: 'large-values', bytes: 1e6, valueBytes: 500_000 }],
};

async function fuzz(defect: string) {
  vi.stubEnv('STORE_DIR', testDirectory());
  onTestFinished(() => void vi.unstubAllEnvs());
  const setup = await prepareTest({ ...FLAGS, nemesis: ['pause:one,classic'], args: [defect] });
  const plan = { ...makePlan(setup.request, 1, setup.context), faults: [FAULT] };
  const { signal } = new AbortController();
  const options = {
    store: testDirectory(),
    keep: 'never',
    allowMissingFaults: false,
    stopOnViolation: false,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: signal,
    abort: signal,
    plan,
  } as const;
  return fuzzRun(setup, 1, options, {});
}

test.each([
  ['truncates', /damaged value: the payload of \d+ differs at byte \d+ of \d+/],
  ['loses', /read/],
])(
  'a store that %s large values is invalid, also in a check of the history',
  async (defect, why) => {
    const { results, directory } = await fuzz(defect);
    expect(results.valid).toBe(false);
    expect(results.anomalies[0]?.why).toMatch(why);
    expect(results.anomalies.every(({ key }) => key === undefined || isLargeValueKey(key))).toBe(
      true,
    );
    expect((await start(['check', directory.history]).ended).code).toBe(1);
  },
  TIMEOUT_MS,
);

test(
  'a store that keeps them is valid',
  async () => {
    const { results, history } = await fuzz('ordered');
    expect([results.valid, results.why]).toEqual([true, undefined]);
    const last = history.events.findLast(({ key }) => isLargeValueKey(key));
    expect(last).toMatchObject({ type: 'ok', f: 'read', value: expect.any(Number) });
  },
  TIMEOUT_MS,
);
