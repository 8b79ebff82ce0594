import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UserError } from '../../../base/user-error.ts';
import type { Verdict } from '../../../checkers/verdict.ts';
import { NotReadyError } from '../../../cluster/start-errors.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import { explainStartError, explainVerdict } from './start-hints.ts';

const PLAN = { runtime: 'process', nodes: ['n1', 'n2'], faults: [] };
const SUBJECT = { module: { path: 'mine.ts' }, target: {} };
const NO_RESPONSE = {
  valid: 'unknown',
  reason: 'no-response',
  why: 'No write succeeded.',
} as Verdict;

const logs = testDirectory();
for (const node of PLAN.nodes) writeFileSync(join(logs, `${node}.log`), `${node} is waiting\n`);
const NOT_READY = new NotReadyError('n1', 60_000, new Error('no leader'), logs);
writeFileSync(join(logs, 'n1.log'), 'shutting down\n', { flag: 'a' });

test.each([
  ["a user's target without ports", {}, {}, true],
  ['a target with ports', {}, { target: { ports: [] } }, false],
  ['the built-in store', {}, { module: undefined }, false],
  ['a single node', { nodes: ['n1'] }, {}, false],
  ['a Compose project', { runtime: 'compose' }, {}, false],
])('the hint for %s', (_, planChanges, subjectChanges, isGiven) => {
  const plan = { ...PLAN, ...planChanges } as unknown as Plan;
  const context = { subject: { ...SUBJECT, ...subjectChanges } } as unknown as PlanContext;
  const { hint = '' } = explainStartError(NOT_READY, plan, context) as UserError;
  expect(hint).toMatch(
    /^no leader\n.*--time-scale.*\nIts log ends with:\n {2}n1 is waiting(?!\n )/,
  );
  expect(hint.includes('node.places')).toBe(isGiven);
  expect(JSON.stringify(explainVerdict(NO_RESPONSE, plan, context)).includes('node.places')).toBe(
    isGiven,
  );
  const unrelated = new UserError('port 7100 is in use.');
  expect(explainStartError(unrelated, plan, context)).toBe(unrelated);
});

test('an error to which nothing is added keeps its identity', () => {
  const error = new UserError('n1 exited before it was ready (code 1).');
  const plan = { ...PLAN, runtime: 'compose' } as unknown as Plan;
  const context = { subject: SUBJECT } as unknown as PlanContext;
  expect(explainStartError(error, plan, context)).toBe(error);
});

test('the error of a node that rejects its arguments names the drawn settings and the remedy', () => {
  const error = new UserError('n1 exited before it was ready (code 2).');
  const plan = { ...PLAN, knobs: ['--snapshot-count=1'] } as unknown as Plan;
  const context = { subject: SUBJECT } as unknown as PlanContext;
  const { hint } = explainStartError(error, plan, context) as UserError;
  expect(hint).toMatch(/settings --snapshot-count=1\. .*--no-knobs/);
});
