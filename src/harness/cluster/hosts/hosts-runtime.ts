/** Provides the process and netns runtimes on the remote hosts of `--hosts`. */
import { recordOf } from '../../../base/record-of.ts';
import { UserError } from '../../../base/user-error.ts';
import type { Runtime } from '../../target.ts';
import { able, PACKET_MEANS, type Packets, packetsOf } from '../capabilities.ts';
import { netnsTrouble } from '../netns/probe.ts';
import { runtimeBy, sayOnStderr } from '../open-cluster.ts';
import { lookAtHosts, type Seen } from './look-at-hosts.ts';

const WANTED = ['auto', 'process', 'netns'] as const;
type Wanted = (typeof WANTED)[number];

/** Returns whether the runtime supports remote hosts. */
export function isForHosts(runtime: string): runtime is Wanted {
  return WANTED.some((each) => each === runtime);
}

/**
 * Selects the runtime for these hosts. `auto` uses network namespaces if every host supports them. Throws a `UserError`
 * if a host is unreachable or does not support the requested runtime.
 */
export async function hostsRuntime(
  names: readonly string[],
  wanted: Wanted,
): Promise<{ runtime: Runtime; why: string }> {
  const hosts = await lookAtHosts(names, wanted !== 'process', sayOnStderr);
  const lacking = hosts.flatMap((seen) => troubleOf(seen) ?? []);
  const [first] = lacking;
  if (wanted === 'netns' && first !== undefined)
    throw new UserError(
      `${first.name} does not support network namespaces: ${first.reason}.`,
      `On ${first.name}: ${first.fix} Alternatively, use --runtime process, which needs no privileges.`,
    );
  if (wanted === 'process') return { runtime: runtimeOn(hosts, undefined, PLAIN), why: 'as asked' };
  if (first === undefined)
    return {
      runtime: runtimeOn(hosts, packetsOfAll(hosts)),
      why: 'all hosts support network namespaces',
    };
  const why = `no network namespaces on ${first.name}: ${first.reason}`;
  return { runtime: runtimeOn(hosts, undefined, why), why };
}

/** The reason why packet faults are unavailable for plain processes on remote hosts. */
const PLAIN =
  'the connections between hosts cannot separate the packets of individual nodes; use --runtime netns';

/** @param noPacketsReason The reason why packet faults are unavailable, if they are. */
function runtimeOn(seen: readonly Seen[], packets: Packets | undefined, none?: string): Runtime {
  const runtime = packets === undefined ? 'process' : 'netns';
  const hosts = seen.map(({ host: { netns, ...plain } }) => ({
    ...plain,
    ...(packets !== undefined && netns !== undefined && { netns }),
  }));
  return runtimeBy(runtime, (target, links) => ({
    runtime,
    capabilities: able(target, links, packets, none),
    hosts,
  }));
}

function troubleOf({
  host,
  packets,
}: Seen): { name: string; reason: string; fix: string } | undefined {
  const trouble = packets && netnsTrouble(packets);
  return trouble && { name: host.name, ...trouble };
}

/**
 * Returns the packet features that all hosts support, and for each of the others the reason from one host that lacks
 * it.
 */
function packetsOfAll(hosts: readonly Seen[]): Packets {
  const each = hosts.flatMap(({ host: { name }, packets }) =>
    packets === undefined ? [] : [{ name, packets: packetsOf(packets) }],
  );
  return recordOf(PACKET_MEANS, (means) => {
    const lacks = each.find(({ packets }) => packets[means] !== true);
    return lacks === undefined || `${lacks.name}: ${lacks.packets[means]}`;
  });
}
