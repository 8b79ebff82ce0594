import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Verdict } from '../../checkers/verdict.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import {
  listStepEvidence,
  listStepRequirements,
} from '../../extensions/steps/step-requirements.ts';
import { RECOVERY } from '../../extensions/test-file/recovery.ts';
import { requireUptime } from '../../extensions/test-file/service-monitor.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { EMPTY_TALLY } from '../../search/hunt/hunt-tally.ts';
import { conclude } from '../../search/hunt/hunt-verdict.ts';
import { combineRuns } from '../fuzz-batch.ts';
import { makePlan } from '../plan/make-plan.ts';
import type { FaultRecord } from '../run/faults/fault-record.ts';
import type { FaultResult } from '../run/results/results.ts';
import { decideRunVerdict } from '../run/verdict/run-verdict.ts';
import { findUnmet } from './requirement.ts';
import { qualifyVerdict } from './qualify-verdict.case.ts';

const VALID: Verdict = { valid: true, checker: 'zones', operations: 10, keys: 2 };
const INVALID: Verdict = {
  ...VALID,
  valid: false,
  anomalies: [{ type: 'lost', why: 'Lost.', operations: [1] }],
};
const QUIET = { crashes: [], notRecovered: [], notServed: [], interrupted: false };
const SERVICES = ['api1', 'worker', 'db'];
const OWN = ['api1', 'api2', 'worker'];
const STEPS = listStepRequirements(
  {
    steps: {
      budgetMs: 1,
      stallMs: 1,
      isAlone: false,
      services: { race: OWN, kill: OWN, reset: OWN, stall: OWN },
    },
  },
  ['db'],
);
const REACH = { seen: SERVICES, disturbed: SERVICES, missedCrashes: [], unlearnedActions: [] };
const { context } = await prepareTest({ runtime: 'sim' });

const record = (fault: Fault) => ({ fault, bitten: true, counters: {} }) as FaultRecord;
const grade = (verdict: Verdict) =>
  verdict.valid === true && verdict.weak ? 'weak' : verdict.valid;

test('a record without the evidence for any one requirement is never a plain pass', async () => {
  const requirements = [RECOVERY, requireUptime('api1'), ...STEPS];
  const evidence = [
    ...requirements.slice(0, 2).map(({ name }) => ({ name, isMet: true })),
    ...listStepEvidence(REACH),
  ];
  const kinds = fc.subarray(['partition', 'pause', 'kill', 'messages', 'clock'], { minLength: 1 });
  const requests = fc.option(kinds, { nil: undefined, freq: 3 });
  await fc.assert(
    fc.property(requests, fc.nat(), fc.boolean(), (nemesis, seed, interrupted) => {
      const { faults: planned, owedFaults } = makePlan({ runtime: 'sim', nemesis }, seed, context);
      const faults = planned.map(record);
      const run = { ...QUIET, interrupted, faults, requirements, evidence };
      const decide = (changes: object) =>
        grade(
          decideRunVerdict(
            VALID,
            { ...run, ...changes },
            { allowMissingFaults: false, owedFaults },
          ),
        );
      expect(decide({})).toBe(true);
      for (const { kind } of planned) {
        const expected = nemesis === undefined ? 'weak' : 'unknown';
        const ineffective = faults.map((each) => ({ ...each, bitten: each.fault.kind !== kind }));
        expect(decide({ faults: ineffective })).toBe(expected);
        expect(decide({ faults: ineffective.filter(({ bitten }) => bitten) })).toBe(expected);
      }
      expect(
        decideRunVerdict(
          VALID,
          { ...run, faults: [], evidence: [] },
          { allowMissingFaults: false, owedFaults },
        ),
      ).toMatchObject({ reason: 'not-recovered' });
      for (const [i] of evidence.entries())
        expect(decide({ evidence: evidence.toSpliced(i, 1) })).toBe(i < 2 ? 'unknown' : 'weak');
    }),
  );
});

test('the default faults are planned and required, however short the time limit is', () => {
  const { faults, owedFaults = [] } = makePlan(
    { timeLimitS: 5, failoverS: 2, nemesis: ['classic'] },
    1,
    context,
  );
  expect(new Set(faults.map(({ kind }) => kind)).size).toBe(5);
  expect(owedFaults.map(({ origin }) => origin)).toEqual(Array(5).fill('default'));
});

test('only an unmet premise overrides a violation', () => {
  expect(qualifyVerdict(INVALID, [RECOVERY, ...STEPS])).toMatchObject(INVALID);
  for (const verdict of [VALID, INVALID])
    expect(qualifyVerdict(verdict, [{ ...RECOVERY, level: 'premise' }]).valid).toBe('unknown');
});

test.each([
  [
    { missedCrashes: ['a', 'b', 'c', 'd'] },
    /^the run left out 4 crashes between two writes \(--nemesis steps/,
  ],
  [{ unlearnedActions: ['pay'] }, /^the run left out the steps of pay/],
  [{ disturbed: ['api1', 'db'] }, /^no step of worker was disturbed \(--nemesis steps/],
  [{ seen: ['api1', 'db'] }, /^no step of worker was disturbed \(hermes relays only/],
])('the gap %j in the steps is named', (gap, reason) => {
  const unmet = findUnmet(STEPS, listStepEvidence({ ...REACH, ...gap }));
  expect(qualifyVerdict(VALID, unmet)).toMatchObject({
    valid: true,
    weakReason: expect.stringMatching(reason),
  });
});

test('an action is required even if no service may be killed', () => {
  const services = { race: OWN, kill: [], reset: [], stall: [] };
  const required = listStepRequirements(
    { steps: { budgetMs: 1, stallMs: 1, isAlone: false, services } },
    [],
  );
  expect(findUnmet(required, listStepEvidence(REACH))).toEqual([]);
  expect(
    findUnmet(required, listStepEvidence({ ...REACH, unlearnedActions: ['pay'] })),
  ).toMatchObject([{ problem: 'the run left out the steps of pay' }]);
});

test('each custom fault must take effect in one run of a batch', () => {
  const run = (effective: string) => ({
    valid: true,
    interrupted: false,
    faults: ['a', 'b'].map(
      (shape) => ({ kind: 'custom', shape, bitten: shape === effective }) as FaultResult,
    ),
  });
  expect(combineRuns([run('a'), run('a')], true)).toEqual({ valid: 'unknown', toothless: ['b'] });
  expect(combineRuns([run('a'), run('b')], true)).toEqual({ valid: true, toothless: [] });
  expect(combineRuns([run('a'), run('a')], false)).toEqual({ valid: true, toothless: [] });
  const owedFaults = [{ kind: 'link', origin: 'default' }] as const;
  expect(combineRuns([{ ...run('a'), owedFaults }], true)).toEqual({
    valid: true,
    toothless: ['link'],
  });
});

test.each([
  [9, 'unknown'],
  [10, true],
])('a batch of two weak runs with %i updates each is %s', (succeeded, valid) => {
  const updates = { responded: succeeded, succeeded, contended: 0 };
  const run = { valid: true, weak: true, interrupted: false, faults: [], updates } as const;
  expect(combineRuns([run, run], false).valid).toBe(valid);
});

test('each named fault must take effect in one run of a hunt', () => {
  const features = { fault: { 'pause:one': 9, 'custom:flush: all': 3 } };
  const decide = (...namedFaults: string[]) =>
    conclude({
      groups: [],
      runs: { ...EMPTY_TALLY.runs, passed: 12 },
      coverage: { ...EMPTY_TALLY.coverage, features, namedFaults },
    });
  expect(decide('pause', 'flush: all').valid).toBe(true);
  expect(decide('pause', 'kill').why).toMatch(/^kill was requested but never took effect/);
});
