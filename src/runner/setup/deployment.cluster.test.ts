import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { freshName, inject, undo } from '../../cluster/docker/lab.case.ts';
import { createTarget } from '../../cluster/driver.case.ts';
import { usePrivateStateDirectory } from '../../cluster/lab.case.ts';
import { processRuntime } from '../../cluster/local/local-runtime.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from '../plan/make-plan.ts';
import { deployOn } from './deployment.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

test('--time-scale reaches a new cluster and the runs that share it', async () => {
  const request = { runtime: 'process', nodes: 1, nemesis: ['none'], timeScale: 100 };
  const plan = makePlan(request, 1, (await prepareTest(request)).context);
  const target = createTarget(process.execPath);
  const deployment = await deployOn(processRuntime, target);
  const run = freshName();
  const { signal } = new AbortController();
  const options = { run, logDir: state.root, trace: false, onPhase: () => {}, signal };
  for (const [i, sharedWith] of [undefined, run].entries()) {
    const system = await deployment.open(plan, target, { ...options, sharedWith });
    onTestFinished(async () => {
      await system.stop();
    });
    using timeout = vi.spyOn(AbortSignal, 'timeout');
    const { id } = await inject(system, { id: i + 1, kind: 'kill', nodes: ['n1'] });
    expect(await undo(system, id)).toMatchObject({ bitten: true });
    expect(Math.max(...timeout.mock.calls.flat())).toBeGreaterThanOrEqual(3_000_000);
  }
});
