/** The cases of suites that take too long for every commit. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';
import type { ShrinkResult } from '../src/search/shrink/shrink-result.ts';
import { skipReason, TIMEOUT_MS, createSuiteLab } from '../src/extensions/suite/suite-lab.case.ts';

const SHORT = '--suite --time-limit 6 --failover 0.5';
const CALM = '--suite --time-limit 2 --nemesis none --suite-timeout 8';

describe.skipIf(skipReason !== undefined)(
  `a suite${skipReason ? ` (skipped: ${skipReason})` : ''}`,
  { timeout: TIMEOUT_MS },
  () => {
    const { create, fuzz, run, root } = createSuiteLab();
    const remove = (compose: string, name: string): void =>
      rmSync(join(dirname(compose), 'commands', name));

    test('the example passes with the default faults', async () => {
      const { code, stdout } = await fuzz(await create('example'), '--suite');
      expect(code, stdout).toBe(0);
    });

    test('a command that fails because it was paused has not failed', async () => {
      const compose = await create('paused', { anytime_slow: 'timeout 2 sleep 1' });
      const flags = '--suite --time-limit 14 --failover 2 --nemesis pause --aim client';
      const { code, stdout, results } = await fuzz(compose, flags);
      expect(code, stdout).toBe(0);
      expect(results.outcomes.info).toBeGreaterThan(0);
    });

    test('a quiet period has no fault', async () => {
      const compose = await create('quiet', {
        // The only request waits for a pause, because an earlier one could postpone all of them.
        anytime_live: `mkdir /tmp/once || exit 0
while timeout 1 redis-cli -h redis ping; do sleep 0.1; done
"$ANTITHESIS_STOP_FAULTS" 4
for i in 1 2 3 4 5 6 7 8; do timeout 1 redis-cli -h redis ping || exit 1; sleep 0.2; done`,
      });
      const flags = '--suite --time-limit 14 --failover 4 --nemesis pause';
      const { code, stdout, results } = await fuzz(compose, flags);
      expect(code, stdout).toBe(0);
      // The pause was planned to outlast the failover.
      expect(results.faults[0]?.counters['stoppedMs']).toBeLessThan(4000);
    });

    test('the summary says if quiet periods have postponed every fault', async () => {
      const compose = await create('always-quiet', {
        anytime_live: '"$ANTITHESIS_STOP_FAULTS" 30',
      });
      const flags = '--suite --time-limit 10 --nemesis pause --nemesis-interval 6';
      const { code, stdout } = await fuzz(compose, flags);
      expect(code, stdout).toBe(2);
      expect(stdout).toMatch(/postponed\s+every\s+fault/);
    });

    test('a driver that ignores signals is killed before the ending', async () => {
      const compose = await create('stubborn', {
        parallel_driver_loop: `trap '' INT TERM; [ -e /tmp/beat ] && exit
while :; do echo >> /tmp/beat; sleep 0.1; done`,
        eventually_alone: 'echo -n > /tmp/beat; sleep 1; test ! -s /tmp/beat',
      });
      remove(compose, 'eventually_nothing_is_lost');
      const { code, stdout } = await fuzz(compose, `${CALM} --verbose`);
      expect(code, stdout).toBe(0);
      expect(stdout).toMatch(/parallel_driver_loop: .*\d interrupted/);
    });

    test.each([
      ['eventually_nothing_is_lost', 'sleep 600', 'did not finish within'],
      ['parallel_driver_add', 'sleep 600', 'No driver or anytime_ command completed'],
      ['first_write', 'echo "{" >> "$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"', 'cannot read'],
    ])('the verdict is unknown if %s runs %s', async (name, script, why) => {
      const { results } = await fuzz(await create(name, { [name]: script }), CALM);
      expect(results).toMatchObject({ valid: 'unknown', why: expect.stringContaining(why) });
    });

    test('the verdict is unknown without setup_complete', async () => {
      const compose = await create('silent');
      writeFileSync(compose, readFileSync(compose, 'utf8').replace('"complete"', '"pending"'));
      const { results } = await fuzz(compose, CALM);
      expect(results).toMatchObject({ valid: 'unknown', outcomes: { ok: 0 } });
    });

    test('the clients of hermes find a loss that the suite misses', async () => {
      const compose = await create('combined', { eventually_nothing_is_lost: 'true' });
      const flags = `${SHORT} --nemesis kill --address redis://redis --expect linearizable`;
      const { results } = await fuzz(compose, flags, { APPENDONLY: 'no' });
      expect(results.anomalies[0]?.type).toBe('nonlinearizable');
      expect(results.properties).toMatchObject([{ valid: true }, { valid: true }]);
    });

    test('--assertions collects them without running commands', async () => {
      const compose = await create('assertions', { first_fail: 'exit 1' });
      const assertion =
        '"antithesis_assert": {"assert_type": "always", "id": "a", "condition": false}';
      const text = readFileSync(compose, 'utf8').replace(/"antithesis_setup.*?}/, assertion);
      writeFileSync(compose, text);
      const flags = '--assertions --address redis://redis --nemesis none --time-limit 3';
      const { results } = await fuzz(compose, flags);
      expect(results.anomalies).toMatchObject([{ type: 'assertion', form: 'a' }]);
    });

    // Shrinking ends once the plan is minimal, which takes six minutes or more on a busy machine.
    test(
      'a run replays, and shrinks to the command that fails',
      { timeout: 3 * TIMEOUT_MS },
      async () => {
        const compose = await create('shrunk', { serial_driver_bad: 'assert always bad false' });
        const { results } = await fuzz(compose, `${SHORT} --nemesis pause`);
        const directory = results.files['dir'] as string;
        expect((await run(['replay', directory])).code).toBe(1);
        const { stdout } = await run([
          'shrink',
          directory,
          '--for',
          '20m',
          '--jobs',
          '2',
          '--json',
        ]);
        expect((JSON.parse(stdout) as ShrinkResult).after, stdout).toMatchObject({
          faults: 0,
          operations: 1,
        });
      },
    );

    test('a hunt reports a failure and what no run reached', async () => {
      const compose = await create('hunted', { first_check: 'assert sometimes never false' });
      const flags = `${SHORT} --nemesis kill --for 60s --jobs 2 --no-shrink --json --verbose`.split(
        ' ',
      );
      const argv = ['hunt', '--compose', compose, '--store', join(root, 'hunts'), ...flags];
      const { stdout } = await run(argv, { APPENDONLY: 'no' }, /✘ new.*eventually_nothing_is_lost/);
      const { groups, coverage } = JSON.parse(stdout) as HuntResult;
      expect(groups).toMatchObject([{ signature: 'failed-command: eventually_nothing_is_lost' }]);
      expect(coverage.reached).toMatchObject({ never: 0, first_check: expect.any(Number) });
    });
  },
);
