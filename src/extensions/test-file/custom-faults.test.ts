import { expect, test } from 'vitest';
import { buildFault } from '../../nemesis/fault-site.case.ts';
import type { Injector } from '../../runner/run/run-extension.ts';
import { CustomFaults, type FaultEnvironment } from './custom-faults.ts';
import type { CustomFault, FaultContext } from './test.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';

const SLOW = { ...ON_SCHEDULE, ...buildFault(1, { kind: 'custom', shape: 'slow' }) };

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
  faults.wrap({} as Injector).inject(SLOW, () => {});
  const context = await started.promise;
  const healed = faults.undoAll();
  finished.resolve('started');
  await healed;
  expect(calls).toEqual(['stop']);
  await expect(context.kill('db')).rejects.toThrow('after the fault had been healed');
});

test('the end of a run waits for a healing that is in progress', async () => {
  const stopped = Promise.withResolvers<void>();
  const definition = { name: 'slow', start: () => 'started', stop: () => stopped.promise };
  const user = { call: async (run: (context: object) => unknown) => run({}), close: () => {} };
  const faults = new CustomFaults({
    system: {},
    clients: { test: { faults: [definition] }, nodes: [], openUser: async () => user },
    services: [],
  } as unknown as FaultEnvironment);
  const injector = faults.wrap({} as Injector);
  await new Promise((done) => injector.inject(SLOW, done));
  injector.undo(1, () => {});
  const healed = faults.undoAll();
  expect(await Promise.race([healed, new Promise((done) => setImmediate(done, 'waiting'))])).toBe(
    'waiting',
  );
  stopped.resolve();
  expect(await healed).toEqual([]);
});
