/** Opens nodes that hermes did not start (`--address`). Clients can use them, but no fault can be injected. */
import { raceAbort } from '../base/aborted.ts';
import { nodeName } from '../base/node-name.ts';
import { fromKeys } from '../base/from-keys.ts';
import { redactAddresses } from '../base/secrets.ts';
import { UserError } from '../base/user-error.ts';
import { FAULT_KINDS } from '../nemesis/fault.ts';
import type { Capabilities } from './system.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Timing } from './runtime.ts';
import type { Target } from './target.ts';
import { parseAddressList, parsePairs } from './target/address.ts';
import { getSpec } from './target/target-spec.ts';
import { ClusterSystem, type ClusterSystemOptions } from './cluster-system.ts';
import { setUp, tearDown, withDefaultTeardown } from './target-hooks.ts';
import { StateCopy } from './target/target-state.ts';
import { untilReady } from './until-ready.ts';
import { waitAtMost } from '../base/timers.ts';

const READY_TIMEOUT_MS = 10_000;
const SETUP_GRACE_MS = 2_000;
const NO_FAULTS_REASON = 'hermes did not start the nodes (--address), so it cannot inject faults';

export const UNMANAGED_CAPABILITIES: Capabilities = fromKeys(FAULT_KINDS, () => NO_FAULTS_REASON);

/** Parses `--address` into nodes n1, n2 and so on. Throws a `UserError` for an invalid address. */
export function parseAddresses(
  addresses: string,
  run: string,
  target: Pick<Target, 'ports' | 'passwordVariable'>,
): readonly NodeInfo[] {
  const { ports, passwordVariable } = target;
  const isUrlClient = getSpec(target as Target).kind === 'url';
  const hosts = isUrlClient ? parseAddressList(addresses).hosts : parsePairs(addresses);
  const endpoints = hosts.map((address, i) => ({
    name: nodeName(i),
    ...address,
  }));
  const places = endpoints.map(({ name, host, port }) => ({
    name,
    host,
    outside: host,
    ports: { client: port },
  }));
  const clusterState = new StateCopy();
  return endpoints.map(({ name, host, port }) => ({
    name,
    run,
    clusterState,
    host,
    port,
    listen: { host, port, peerPort: port },
    dataDir: '',
    peers: [],
    endpoints,
    ...(ports !== undefined && { places }),
    ...(passwordVariable !== undefined && { password: process.env[passwordVariable] }),
  }));
}

/** Resolves when every node is ready. `stop` removes the run's data and leaves the nodes running. */
export async function openUnmanaged(
  infos: readonly NodeInfo[],
  baseTarget: Target,
  timing: Timing,
  signal: AbortSignal,
  onPhase?: (phase: string, detail: string) => void,
): Promise<ClusterSystem> {
  const target = withDefaultTeardown(baseTarget);
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(READY_TIMEOUT_MS)]);
  await Promise.all(
    infos.map((info) =>
      untilReady(target, info, deadline).catch((error: Error) => {
        signal.throwIfAborted();
        if (error instanceof UserError) throw error;
        throw new UserError(
          `${error.message.replace(info.name, `the service at ${redactAddresses(`${info.host}:${info.port}`)}`)}.`,
          'Start it, or correct the address.',
        );
      }),
    ),
  );
  const teardown = (): Promise<string[]> => tearDown(target, infos);
  const setup = setUp(target, infos, undefined, (reason) => onPhase?.('set-up', reason));
  try {
    await raceAbort(setup, signal);
  } catch (error) {
    // After an interrupt, `setup` could otherwise create data that `teardown` has already looked for.
    await waitAtMost(SETUP_GRACE_MS, setup);
    await teardown();
    throw error;
  }
  return new ClusterSystem({
    client: NO_SUPERVISOR,
    own: undefined,
    target,
    infos,
    capabilities: UNMANAGED_CAPABILITIES,
    ...timing,
    teardown,
  });
}

/** A stub for the supervisor, which these nodes do not have. */
const NO_SUPERVISOR: ClusterSystemOptions['client'] = {
  name: '',
  closed: new Promise(() => {}),
  onEvent: () => {},
  call: () => Promise.reject(new Error(NO_FAULTS_REASON)),
  close: () => {},
};
