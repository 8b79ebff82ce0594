/** Runs the example of `hermes new suite`, and variants of it. The slower cases are in suite.nightly.test.ts. */
import { describe, expect, test } from 'vitest';
import { skipReason, TIMEOUT_MS, createSuiteLab } from '../src/extensions/suite/suite-lab.case.ts';

const SHORT = '--suite --time-limit 3 --failover 0.3';

describe.skipIf(skipReason !== undefined)(
  `a suite${skipReason ? ` (skipped: ${skipReason})` : ''}`,
  { timeout: TIMEOUT_MS },
  () => {
    const { create, fuzz, run } = createSuiteLab();

    test('passes although its commands are killed, and lists what it did not reach', async () => {
      const compose = await create('valid', {
        // The kills may interrupt every other command, so only an assertion of this one is certain to hold.
        first_check:
          'test -s /usr/lib/libvoidstar.so && assert always "mounted" true && assert sometimes "never true" false',
        anytime_wait: 'sleep 0.3; assert always "always true" true',
      });
      const { code, stdout, results } = await fuzz(
        compose,
        `${SHORT} --nemesis kill --aim client -v`,
      );
      expect(code, stdout).toBe(0);
      expect(results.outcomes.info + results.outcomes.fail).toBeGreaterThan(0);
      expect(stdout).toMatch(/assertions +\d+ held, (\d+ violated, )?\d+ not reached/);
      expect(stdout).toMatch(/not reached +never true/);
      expect(stdout).toContain('eventually_nothing_is_lost: 1 ok');
      expect(stdout).toContain('rests on its own assertions');
    });

    test('runs a check beside slow drivers, and reads its indented message as Python would (nightly)', async () => {
      const fields =
        '"assert_type": "always",\n"message": "has a row",\n"condition": null,\n"details": {"ratio": NaN}';
      const message = `{\n  "antithesis_assert": {\n${fields.replaceAll(/^/gm, '    ')}\n  }\n}`;
      const compose = await create('slow', {
        ...Object.fromEntries([1, 2, 3, 4].map((i) => [`parallel_driver_${i}`, 'sleep 3'])),
        anytime_check: `echo '${message}' >> "$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"`,
      });
      const { code, stdout, results } = await fuzz(
        compose,
        '--suite --time-limit 2 --nemesis none',
      );
      expect(code, stdout).toBe(1);
      expect(results.anomalies).toMatchObject([{ type: 'assertion', form: 'has a row' }]);
    });

    test('reports lost data and eight simultaneous failures, also when checked again (nightly)', async () => {
      const compose = await create('invalid', {
        first_fail: `redis-cli -h redis sadd elements early && echo early >> /tmp/acknowledged
for i in 1 2 3 4 5 6 7 8; do assert always "process $i" false & done; wait`,
      });
      const flags = `${SHORT} --nemesis kill`;
      const { code, stdout, results } = await fuzz(compose, flags, { APPENDONLY: 'no' });
      expect(code, stdout).toBe(1);
      expect(results.faults.flatMap(({ nodes }) => nodes)).not.toContain('client');
      expect(results.anomalies.filter(({ type }) => type === 'assertion')).toHaveLength(8);
      expect(results.anomalies.at(-1)).toMatchObject({
        form: 'eventually_nothing_is_lost',
        detail: { lines: [expect.stringContaining('acknowledged elements were lost')] },
      });
      const checked = await run(['check', results.files['history'] as string, '--json']);
      expect(JSON.parse(checked.stdout)).toMatchObject({ anomalies: results.anomalies });
    });
  },
);
