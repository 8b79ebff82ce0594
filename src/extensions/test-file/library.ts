/** Stands in for the system of a test that has none, because its actions call a library. */
import { fromKeys } from '../../base/from-keys.ts';
import { openUnmanaged } from '../../cluster/open-unmanaged.ts';
import { FAULT_KINDS } from '../../nemesis/fault.ts';
import { StateCopy } from '../../cluster/target/target-state.ts';
import type { Deployment } from '../../runner/setup/deployment.ts';

export const LIBRARY = 'library';

export function deployLibrary(): Deployment {
  const nowhere = { host: '', port: 0 };
  const node = {
    ...nowhere,
    name: LIBRARY,
    listen: { ...nowhere, peerPort: 0 },
    clusterState: new StateCopy(),
    dataDir: '',
    peers: [],
  };
  return {
    runtime: LIBRARY,
    capabilities: fromKeys(FAULT_KINDS, () => 'the test has no "processes" or other system'),
    nodes: [LIBRARY],
    open: (plan, target, { run, signal }) =>
      openUnmanaged(
        [{ ...node, run }],
        target,
        { clientTimeoutMs: plan.clients.timeoutMs },
        signal,
      ),
  };
}
