import { expect, test } from 'vitest';
import type { Results } from '../runner/run/results/results.ts';
import { junitXml, skipErrors, type TestSuite, toTestCase } from './junit.ts';

const base = { system: 'hermes', workload: 'rmw', durationMs: 1500, anomalies: [] };
const runs = [
  { ...base, seed: 1, valid: true, again: 'hermes fuzz --seed 1' },
  {
    ...base,
    seed: 2,
    valid: false,
    again: 'hermes fuzz --seed 2',
    anomalies: [{ type: 'nonlinearizable', key: 3, why: 'read <4> & "5"\u0001', operations: [] }],
  },
  {
    ...base,
    seed: 3,
    valid: 'unknown',
    reason: 'not-served',
    why: 'n3 was silent',
    again: 'hermes fuzz --seed 3',
  },
] as unknown as Results[];

function toSuite(valid: TestSuite['valid'], results: readonly Results[]): TestSuite {
  return { name: 'hermes fuzz', valid, why: 'why', cases: results.map((run) => toTestCase(run)) };
}

test('adds a test case for a verdict that no run shows, and skips it if it is accepted', () => {
  const suite = toSuite('unknown', runs.slice(0, 1));
  expect(junitXml(suite)).toMatch(
    /tests="2" failures="0" errors="1"[^]*<error type="unknown" message="why"/,
  );
  expect(junitXml(skipErrors(suite))).toMatch(
    /tests="2" failures="0" errors="0"[^]*<skipped message="why"/,
  );
});

test('gives the reason for a weak batch in a test case that passes', () => {
  expect(junitXml({ ...toSuite(true, runs.slice(0, 1)), isWeak: true })).toMatch(
    /tests="2" failures="0" errors="0"[^]*name="verdict".*\n +<system-out>weak: why</,
  );
});

test('writes one escaped test case per run, with invalid as a failure and unknown as an error', () => {
  expect(junitXml(toSuite(false, runs))).toMatchInlineSnapshot(`
    "<?xml version="1.0" encoding="UTF-8"?>
    <testsuites name="hermes fuzz" tests="3" failures="1" errors="1" time="4.500">
      <testsuite name="hermes fuzz" tests="3" failures="1" errors="1" time="4.500">
        <testcase classname="hermes.rmw" name="seed 1" time="1.500"/>
        <testcase classname="hermes.rmw" name="seed 2" time="1.500">
          <failure type="nonlinearizable" message="key 3: no order of its operations explains what clients saw">nonlinearizable (key 3): read &lt;4&gt; &amp; &quot;5&quot; 
    signature: nonlinearizable: unclassified
    repeat: hermes fuzz --seed 2</failure>
        </testcase>
        <testcase classname="hermes.rmw" name="seed 3" time="1.500">
          <error type="not-served" message="n3 was silent">repeat: hermes fuzz --seed 3</error>
        </testcase>
      </testsuite>
    </testsuites>
    "
  `);
});
