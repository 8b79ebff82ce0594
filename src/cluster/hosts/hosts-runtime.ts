/** Provides the process and netns runtimes on the remote hosts of `--hosts`. */
import { fromKeys } from '../../base/from-keys.ts';
import { UserError } from '../../base/user-error.ts';
import type { Runtime } from '../runtime.ts';
import { createRuntime, logToStderr } from '../create-runtime.ts';
import {
  findNetnsBlocker,
  getPacketSupport,
  PACKET_FEATURES,
  type PacketSupport,
} from '../netns/probe.ts';
import { prepareHost, type ProbedHost } from './prepare-hosts.ts';
import { buildOnHosts } from './remote-build.ts';

/**
 * Selects the runtime for these hosts. `auto` uses network namespaces if every host supports them. Throws a `UserError`
 * if a host is unreachable or does not support the requested runtime.
 */
export async function hostsRuntime(
  names: readonly string[],
  requested: 'auto' | 'process' | 'netns',
): Promise<{ runtime: Runtime; why: string }> {
  const hosts = await Promise.all(
    names.map((name) => prepareHost(name, requested !== 'process', logToStderr)),
  );
  const [first] = hosts.flatMap(({ host: { name }, packets }) => {
    const problem = packets && findNetnsBlocker(packets);
    return problem === undefined ? [] : [{ name, ...problem }];
  });
  if (requested === 'netns' && first !== undefined)
    throw new UserError(
      `${first.name} does not support network namespaces: ${first.reason}.`,
      `On ${first.name}: ${first.fix} Alternatively, use --runtime process, which needs no privileges.`,
    );
  if (requested === 'process')
    return { runtime: createHostsRuntime(hosts, NO_PACKETS_REASON), why: 'as asked' };
  if (first === undefined)
    return {
      runtime: createHostsRuntime(hosts, commonPacketSupport(hosts)),
      why: 'all hosts support network namespaces',
    };
  const reason = `no network namespaces on ${first.name}: ${first.reason}`;
  return {
    runtime: createHostsRuntime(hosts, `${reason}. ${first.fix.replace(/\.$/, '')}`),
    why: reason,
  };
}

/** The reason why packet faults are unavailable for plain processes on remote hosts. */
const NO_PACKETS_REASON =
  'the connections between hosts cannot separate the packets of individual nodes; use --runtime netns';

/** If `packets` is a string, it is the reason why the nodes run without namespaces. */
function createHostsRuntime(
  probed: readonly ProbedHost[],
  packets: PacketSupport | string,
): Runtime {
  const isolated = typeof packets !== 'string';
  const hosts = probed.map(({ host }) => (isolated ? host : { ...host, netns: undefined }));
  const location = `on ${hosts.map(({ name }) => name).join(', ')}`;
  return createRuntime(
    {
      name: isolated ? 'netns' : 'process',
      isRemote: async () => true,
      findBuild: (target, bin) => buildOnHosts(hosts, target, bin),
    },
    async () => ({ driver: 'hosts/hosts-driver', options: hosts, location, packets }),
  );
}

/**
 * Returns the packet features that all hosts support, and for each of the others the reason from one host that lacks
 * it.
 */
function commonPacketSupport(hosts: readonly ProbedHost[]): PacketSupport {
  const perHost = hosts.flatMap(({ host: { name }, packets }) =>
    packets === undefined ? [] : [{ name, packets: getPacketSupport(packets) }],
  );
  return fromKeys(PACKET_FEATURES, (feature) => {
    const unsupported = perHost.find(({ packets }) => packets[feature] !== true);
    return unsupported === undefined || `${unsupported.name}: ${unsupported.packets[feature]}`;
  });
}
