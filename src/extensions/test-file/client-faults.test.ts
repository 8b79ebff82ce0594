import { expect, test, vi } from 'vitest';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import { withClientFaults } from './client-faults.ts';
import { Network } from './network.ts';

test("a reset of the clients keeps the count of the services' aborted sockets", () => {
  const counters = { connectionsReset: 2, socketsAborted: 4 };
  const report = { id: 1, bitten: true, counters } as unknown as FaultReport;
  const fault = { id: 1, kind: 'disconnect', nodes: ['api'], params: { withClients: 1 } };
  const { inject } = withClientFaults(
    { inject: (_, done) => done(report), undo: () => {} },
    new Network([]),
  );
  const done = vi.fn<(report: FaultReport) => void>();
  inject(fault as unknown as Fault, done);
  expect(done).toHaveBeenCalledWith(report);
});
