import { expect, test, vi } from 'vitest';
import { narrowPlan } from '../../plan/caveat.ts';
import type { Plan } from '../../plan/plan.ts';
import { ruleOutFailover } from './rule-out-failover.ts';

const text = 'A failover may lose writes.';
const ADVICE = 'With --mode safe, the run should pass.';
const PLAN = { caveat: `${text} ${ADVICE}`, runtime: 'netns' };

function ask(plan: object, record: object = {}, applies = async (): Promise<boolean> => false) {
  return ruleOutFailover({ ...PLAN, ...plan }, record, { failoverCaveat: { text, applies } }, []);
}

test.each([
  [text, undefined],
  [`${text} ${ADVICE}`, undefined],
  [`Locks expire. ${text} Power fails.`, 'Locks expire. Power fails.'],
  [`${text} Power fails. ${ADVICE}`, `Power fails. ${ADVICE}`],
])('without a failover, "%s" becomes "%s"', async (caveat, rest) => {
  expect(await ask({ caveat })).toEqual({ noFailover: true, caveat: rest });
});

test('the caveat stays if a failover occurred or if that is unknown', async () => {
  const outcomes = await Promise.all([
    ask({}, {}, async () => true),
    ask({}, {}, () => Promise.reject(new Error('connection refused'))),
    ask({}, {}, vi.fn()),
    ask({}, {}, () => new Promise(() => {})),
    ask({}, { leaderChanges: 1 }),
    ask({}, { gone: {} }),
    ask({ runtime: 'cluster default' }),
    ask({ caveat: 'A caveat with another wording.' }),
    ruleOutFailover(PLAN, {}, {}, []),
  ]);
  expect(outcomes).toEqual(outcomes.map(() => undefined));
});

test('only results that rule out a failover narrow the caveat of a plan', () => {
  const plan = PLAN as Plan;
  for (const results of [undefined, {}]) expect(narrowPlan(plan, results)).toBe(plan);
  expect(narrowPlan(plan, { noFailover: true })).toEqual({ runtime: 'netns', noFailover: true });
  expect(narrowPlan(plan, { noFailover: true, caveat: 'Locks expire.' }).caveat).toBe(
    'Locks expire.',
  );
});
