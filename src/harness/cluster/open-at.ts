/** Opens nodes that hermes did not start (`--address`). Clients can use them, but no fault can be injected. */
import { aborted } from '../../base/aborted.ts';
import { nodeName } from '../../base/node-name.ts';
import { recordOf } from '../../base/record-of.ts';
import { MASK, redactAddresses } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { FAULT_KINDS } from '../nemesis/fault.ts';
import type { Capabilities, NodeInfo, Target } from '../target.ts';
import { ClusterSystem, type ClusterParts } from './cluster-system.ts';
import { setUp, tearDown, withDefaultTeardown } from './target-hooks.ts';
import { untilReady } from './until-ready.ts';

const READY_WITHIN_MS = 10_000;
const WHY = 'hermes did not start the nodes (--address), so it cannot inject faults';

export const AT_CAPABILITIES: Capabilities = recordOf(FAULT_KINDS, () => WHY);

/** Parses `host:port,host:port` into nodes n1, n2 and so on. Throws a `UserError` for an invalid address. */
export function nodesAt(
  addresses: string,
  run: string,
  { ports }: Pick<Target, 'ports'>,
): readonly NodeInfo[] {
  const found = addresses.split(',').map((text, i) => {
    const [, host = '', port] = /^\s*\[?([^\s[\]]+?)\]?:(\d{1,5})\s*$/.exec(text) ?? [];
    if (port === undefined || Number(port) < 1 || Number(port) > 65_535)
      throw new UserError(
        `Invalid --address "${redactAddresses(addresses).split(',')[i]?.trim() ?? MASK}": expected host:port.`,
        'Give the client host and port of each node: --address 10.0.0.1:2379,10.0.0.2:2379.',
      );
    return { name: nodeName(i), host, port: Number(port) };
  });
  const places = found.map(({ name, host, port }) => ({
    name,
    host,
    outside: host,
    ports: { client: port },
  }));
  return found.map(({ name, host, port }) => ({
    name,
    run,
    host,
    port,
    listen: { host, port, peerPort: port },
    dataDir: '',
    peers: [],
    ...(ports !== undefined && { places }),
  }));
}

/** Resolves when every node is ready. `stop` removes the run's data and leaves the nodes running. */
export async function openAt(
  infos: readonly NodeInfo[],
  given: Target,
  clientTimeoutMs: number,
  signal: AbortSignal,
): Promise<ClusterSystem> {
  const target = withDefaultTeardown(given);
  const late = AbortSignal.any([signal, AbortSignal.timeout(READY_WITHIN_MS)]);
  await Promise.all(infos.map((info) => untilReady(target, info, late))).catch((error: Error) => {
    signal.throwIfAborted();
    if (error instanceof UserError) throw error;
    throw new UserError(
      `${error.message}.`,
      'Check that the nodes accept clients at these addresses.',
    );
  });
  const teardown = (): Promise<string[]> => tearDown(target, infos);
  try {
    await Promise.race([setUp(target, infos), aborted(signal)]);
  } catch (error) {
    await teardown();
    throw error;
  }
  return new ClusterSystem({
    client: NOBODY,
    own: undefined,
    target,
    infos,
    capabilities: AT_CAPABILITIES,
    clientTimeoutMs,
    teardown,
  });
}

/** A stub for the supervisor, which these nodes do not have. */
const NOBODY: ClusterParts['client'] = {
  name: '',
  closed: new Promise(() => {}),
  onEvent: () => {},
  call: () => Promise.reject(new Error(WHY)),
  close: () => {},
};
