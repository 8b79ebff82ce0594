/** The runtimes of processes and namespaces, on other machines: `--hosts`. */
import { recordOf } from '../../../base/record-of.ts';
import { UserError } from '../../../base/user-error.ts';
import type { Runtime } from '../../target.ts';
import { able, PACKET_MEANS, type Packets, packetsOf } from '../capabilities.ts';
import { netnsTrouble } from '../netns/probe.ts';
import { runtimeBy, sayOnStderr } from '../open-cluster.ts';
import { lookAtHosts, type Seen } from './look-at-hosts.ts';

const WANTED = ['auto', 'process', 'netns'] as const;
type Wanted = (typeof WANTED)[number];

/** True: this runtime also works on other machines. */
export function isForHosts(runtime: string): runtime is Wanted {
  return WANTED.some((each) => each === runtime);
}

/**
 * The runtime on these hosts. `auto`: nodes have networks of their own if every host can give them. Throws a
 * `UserError` that names the host if one does not answer, or cannot do what was asked for.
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
      `${first.name} has no network namespaces for nodes: ${first.why}.`,
      `On ${first.name}: ${first.mend} Or use --runtime process, which needs no rights there.`,
    );
  if (wanted === 'process') return { runtime: runtimeOn(hosts, undefined, PLAIN), why: 'as asked' };
  if (first === undefined)
    return { runtime: runtimeOn(hosts, packetsOfAll(hosts)), why: 'network namespaces work there' };
  const why = `no network namespaces on ${first.name}: ${first.why}`;
  return { runtime: runtimeOn(hosts, undefined, why), why };
}

/** Why no packets can be struck between plain processes on other machines. */
const PLAIN =
  'the connections between hosts have no packets of one node alone; --runtime netns has';

/** `none`: why no packets can be struck. */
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
}: Seen): { name: string; why: string; mend: string } | undefined {
  const trouble = packets && netnsTrouble(packets);
  return trouble && { name: host.name, ...trouble };
}

/** Which faults on packets work on all hosts, or why one host cannot do them. */
function packetsOfAll(hosts: readonly Seen[]): Packets {
  const each = hosts.flatMap(({ host: { name }, packets }) =>
    packets === undefined ? [] : [{ name, packets: packetsOf(packets) }],
  );
  return recordOf(PACKET_MEANS, (means) => {
    const lacks = each.find(({ packets }) => packets[means] !== true);
    return lacks === undefined || `${lacks.name}: ${lacks.packets[means]}`;
  });
}
