import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type ExitEvent, assessExit } from '../../cluster/exits/assess-exit.ts';
import type { SystemEvent } from '../../cluster/system.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { Disturbances } from './disturbances.ts';
import { ServiceMonitor } from './service-monitor.ts';

const LOG = ['Error: the lock was lost', '    at refresh (lock.js:1:1)', 'Node.js'];
const EXIT: ExitEvent = { type: 'exit', node: 'api', code: 1, signal: null, log: [] };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Monitors a model of a service, which exits on its next `failedStarts` starts. */
function monitorModel(mayExit: string[] = []) {
  const api = { isClosed: false, failedStarts: 0 };
  const crashes: SystemEvent[] = [];
  const faults = new Map<number, Fault>();
  const report = (id: number) => ({
    id,
    nodes: [faults.get(id)?.nodes ?? []].flat(),
    links: [],
    counters: {},
    bitten: true,
  });
  const monitor: ServiceMonitor = new ServiceMonitor({
    injector: {
      inject(fault, done) {
        faults.set(fault.id, fault);
        done(report(fault.id));
      },
      undo(id, done) {
        if (faults.get(id)?.kind === 'kill' && api.failedStarts-- > 0) monitor.reviewExit(EXIT);
        done(report(id));
      },
    },
    disturbances: new Disturbances(['api'], () => performance.now(), mayExit),
    ports: new Map([['api', async () => api.isClosed]]),
    isOwner: true,
    closedLimitMs: 10_000,
    emit: (event) => {
      if (event.type === 'exit') crashes.push(event);
    },
    readLog: () => ({ log: LOG }),
    isCancelled: () => false,
  });
  monitor.start();
  const injectForMinute = async (fault: Partial<Fault>, effect: () => void): Promise<void> => {
    await new Promise((done) =>
      monitor.inject(
        { ...ON_SCHEDULE, id: 1, nodes: [], links: [], params: {}, ...fault } as Fault,
        done,
      ),
    );
    effect();
    await vi.advanceTimersByTimeAsync(60_000);
    monitor.undo(1, () => {});
  };
  return { api, crashes, monitor, injectForMinute };
}

test('a closed port is a crash only once a custom fault has ended', async () => {
  const { api, crashes, injectForMinute } = monitorModel();
  await injectForMinute({ kind: 'custom' }, () => (api.isClosed = true));
  expect(crashes).toEqual([]);
  await vi.advanceTimersByTimeAsync(15_000);
  expect(crashes).toMatchObject([{ closedMs: 10_000 }]);
});

test.each([
  [2, []],
  [Infinity, [EXIT]],
])('a restart is retried after a long fault (%d failed starts)', async (failedStarts, expected) => {
  const { api, crashes, monitor, injectForMinute } = monitorModel();
  api.failedStarts = failedStarts;
  await injectForMinute({ kind: 'restart', nodes: ['db'] }, () => monitor.reviewExit(EXIT));
  await vi.advanceTimersByTimeAsync(40_000);
  expect(crashes).toEqual(expected);
});

test.each([true, false])('a restarted service must listen at the end (%s)', async (isMet) => {
  const { api, monitor, injectForMinute } = monitorModel();
  await injectForMinute(
    { kind: 'kill', nodes: ['api'], healing: { awaitsRestart: false } },
    () => (api.isClosed = true),
  );
  setTimeout(() => (api.isClosed = !isMet), 5000);
  await Promise.all([monitor.conclude(), vi.advanceTimersByTimeAsync(15_000)]);
  expect(monitor.evidence).toMatchObject([{ isMet }]);
});

test.each<[Fault['kind'], string[], string]>([
  ['pause', [], 'weak'],
  ['partition', [], 'weak'],
  ['pause', ['api'], 'note'],
  ['restart', [], 'note'],
])('an exit during a %s with mayExit %j', async (kind, mayExit, effect) => {
  const { crashes, monitor, injectForMinute } = monitorModel(mayExit);
  let exit: ExitEvent = EXIT;
  await injectForMinute({ kind, nodes: ['db'] }, () => (exit = monitor.reviewExit(EXIT)));
  expect([crashes, monitor.restarts, exit]).toMatchObject([[], 1, { effect }]);
});

test('a restart policy does not excuse an exit during a delay', async () => {
  const { monitor, injectForMinute } = monitorModel();
  let exit = assessExit(EXIT, { restart: 'and was restarted' });
  await injectForMinute({ kind: 'pause', nodes: ['db'] }, () => (exit = monitor.reviewExit(exit)));
  expect([monitor.restarts, exit]).toMatchObject([0, { effect: 'weak' }]);
});

test.each<[string, string[], number, object]>([
  ['TypeError: x is not a function', [], 0, { type: 'exit' }],
  ['TypeError: x is not a function', ['api'], 0, { type: 'exit' }],
  ['Error: read ECONNRESET', ['api'], 1, { effect: 'note' }],
  ['Error: read ECONNRESET', [], 1, { effect: 'weak' }],
])(
  '"%s" during the restart of a dependency, with mayExit %j',
  async (error, mayExit, restarts, expected) => {
    const { monitor, injectForMinute } = monitorModel(mayExit);
    let exit: ExitEvent = { ...EXIT, log: ['  ^', error, 'Node.js v24.0.0'] };
    await injectForMinute(
      { kind: 'restart', nodes: ['db'] },
      () => (exit = monitor.reviewExit(exit)),
    );
    expect([monitor.restarts, exit]).toMatchObject([restarts, expected]);
  },
);
