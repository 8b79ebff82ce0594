import { expect, test } from 'vitest';
import { buildFault } from '../../nemesis/fault-site.case.ts';
import type { Injector } from '../../runner/run/run-extension.ts';
import { CustomFaults, type FaultEnvironment } from './custom-faults.ts';
import type { CustomFault, FaultContext } from './test.ts';

test('healing waits for a start in progress, and rejects a kill that follows it', async () => {
  const calls: string[] = [];
  const started = Promise.withResolvers<FaultContext<unknown>>();
  const finished = Promise.withResolvers<string>();
  const definition: CustomFault<unknown> = {
    name: 'slow',
    start: (context) => (started.resolve(context), finished.promise),
    stop: async () => void calls.push('stop'),
  };
  const user = {
    call: async (run: (context: object) => unknown, { extra }: { extra: object }) => run(extra),
    close: () => {},
  };
  const faults = new CustomFaults({
    system: { exec: async () => '', inject: () => calls.push('kill') },
    clients: { test: { faults: [definition] }, nodes: [], openUser: async () => user },
    services: ['db'],
  } as unknown as FaultEnvironment);
  faults.wrap({} as Injector).inject(buildFault(1, { kind: 'custom', shape: 'slow' }), () => {});
  const context = await started.promise;
  const healed = faults.undoAll();
  finished.resolve('started');
  await healed;
  expect(calls).toEqual(['stop']);
  await expect(context.kill('db')).rejects.toThrow('after the fault had been healed');
});
