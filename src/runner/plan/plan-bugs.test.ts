import { expect, test } from 'vitest';
import { fromKeys } from '../../base/from-keys.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { listBugs } from '../../kv/bugs/bug-list.ts';
import { makePlan } from './make-plan.ts';
import { warnOfBugFlags } from './plan-bugs.ts';

test.each([
  ['sim', 'sim'],
  ['real', 'process'],
] as const)('every bug can be planned with only its name: %s', async (method, runtime) => {
  const bugs = listBugs().filter(({ cannot }) => cannot[method] === undefined);
  expect(bugs.map(({ name }) => name)).toContain('no-validation');
  const rejected: string[] = [];
  for (const { protocol, name } of bugs) {
    try {
      const { request, context } = await prepareTest({ protocol, runtime, bugs: [name] });
      // Disk faults depend on the machine's FUSE device.
      const disks = method === 'real' && fromKeys(['power', 'disk'], () => true as const);
      const capabilities = { ...context.capabilities, ...disks };
      expect(makePlan(request, 1, { ...context, capabilities }).bugs).toEqual([name]);
    } catch (error) {
      rejected.push(`${protocol} ${name}: ${(error as Error).message}`);
    }
  }
  expect(rejected).toEqual([]);
});

test('a bug that needs a generated schedule gets it, unless the user chooses the faults', async () => {
  const flags = { protocol: 'epaxos', runtime: 'sim', bugs: ['no-validation'] };
  const { request, context } = await prepareTest(flags);
  expect(makePlan(request, 1, context).nemesis).toEqual(['fitted']);
  expect(makePlan({ ...request, nemesis: ['kill'] }, 1, context).nemesis).toEqual(['kill']);
});

test("a run names the flags that a bug adds to the user's own", async () => {
  const { context } = await prepareTest({ runtime: 'sim' });
  const warn = (request: object) => warnOfBugFlags(request, context.subject);
  expect(warn({ bugs: ['validate-current'], nodes: 5, ops: 100 })).toEqual([
    '--bug adds the flags that expose the bug: --workload register --concurrency 20 --nemesis messages',
  ]);
  expect(warn({ bugs: ['read-while-invalid'] })).toEqual([]);
});
