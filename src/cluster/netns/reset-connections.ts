/**
 * Resets connections as a network does, so that both ends get ECONNRESET.
 *
 * Only a segment of the connection reveals the sequence number that a reset needs. A rule therefore answers each socket's
 * next segment with a reset, and a SYN from the address of its peer provokes that segment (RFC 5961, section 4).
 */
import { waitUntil } from '../../base/timers.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { FaultRules } from './fault-rules.ts';
import { buildResetRules, type Socket } from './rules.ts';
import type { Site } from './site.ts';

/**
 * Sends a SYN over loopback to each socket on stdin. Node cannot set the options that allow it to bind to the peer's
 * address and port. They need only NET_ADMIN, unlike a raw socket. The image has no Perl modules, hence the numbers.
 */
const SEND_SYNS = String.raw`
my ($INET, $NONBLOCKING_STREAM, $IP, $TRANSPARENT, $TCP, $REPAIR) = (2, 2049, 0, 19, 6, 19);
while (<STDIN>) {
  my ($local, $peer) = map { my @parts = split /[.:]/; pack 'S n C4 x8', $INET, pop @parts, @parts } /[\d.]+:\d+/g;
  socket(my $socket, $INET, $NONBLOCKING_STREAM, 0) or die $!;
  setsockopt($socket, $IP, $TRANSPARENT, 1) && setsockopt($socket, $TCP, $REPAIR, 1) or die $!;
  bind($socket, $peer) && setsockopt($socket, $TCP, $REPAIR, 0) && connect($socket, $local);
}`;
/** A socket ignores the SYN for 500 ms after it has answered another unexpected segment, such as a keepalive. */
const POLLING = { intervalMs: 100, timeoutMs: 1_000 };

/** Resets the TCP connections of the links, whichever side opened them. Throws `ToolError`. */
export async function resetConnections(
  links: readonly Link[],
  site: Site,
  rules: FaultRules,
): Promise<Counters> {
  const ends = await Promise.all(
    [...new Set(links.flat())].map(async (node) => {
      const neighbors = links.filter((link) => link.includes(node)).flat();
      const peers = neighbors.flatMap((other) => (other === node ? [] : site.addresses(other)));
      const all = await listSockets(site, node);
      return { node, all, own: all.filter(({ peer }) => peers.includes(peer[0])) };
    }),
  );
  const direct = ends.flatMap((end) => end.own);
  const remote = new Set(direct.map(({ peer }) => peer.join(':')));
  const aborted = await Promise.all(
    ends.map(({ node, all, own }) => {
      // The client of a Kubernetes Service does not see its server's address. Unlike a server, it has its port to itself.
      const byPort = Map.groupBy(all, ({ local }) => local[1]);
      const translated = all.filter(
        ({ local }) => remote.has(local.join(':')) && byPort.get(local[1])?.length === 1,
      );
      return resetSockets(node, [...new Set([...own, ...translated])], site, rules);
    }),
  );
  const connections = new Set(
    direct.map(({ local, peer }) => String([String(local), String(peer)].toSorted())),
  );
  const socketsAborted = aborted.reduce((sum, count) => sum + count, 0);
  return { connectionsReset: connections.size, ...(socketsAborted > 0 && { socketsAborted }) };
}

/**
 * Resets the sockets of one node. Without Perl or the REJECT target, `ss` aborts them instead, which gives their owner
 * ECONNABORTED. Returns the number of those.
 */
async function resetSockets(
  node: NodeName,
  sockets: readonly Socket[],
  site: Site,
  rules: FaultRules,
): Promise<number> {
  if (sockets.length === 0) return 0;
  let open = sockets.map(formatFilter);
  const provoke = async (): Promise<boolean> => {
    await site.run(node, ['perl', '-e', SEND_SYNS], open.join('\n'));
    const remaining = new Set((await listSockets(site, node)).map(formatFilter));
    open = open.filter((socket) => remaining.has(socket));
    return open.length === 0;
  };
  const buildRules = (id: number): string[] => buildResetRules(id, sockets);
  await rules.applyDuring(node, buildRules, () => waitUntil(provoke, POLLING)).catch(() => {});
  if (open.length === 0) return 0;
  const output = await site.run(node, [
    'ss',
    '-HKtn',
    open.map((socket) => `( ${socket} )`).join(' or '),
  ]);
  return output.split('\n').filter((line) => line.trim() !== '').length;
}

/** Lists the established and the listening sockets. An IPv6 socket may have mapped IPv4 addresses. */
async function listSockets(site: Site, node: NodeName): Promise<Socket[]> {
  const output = await site.run(node, ['ss', '-Htn', 'state', 'established', 'state', 'listening']);
  const plain = output.replaceAll(/\[::ffff:|\]|%[^:\s]+/g, '');
  return Array.from(
    plain.matchAll(/(\S+):(\d+) +(\S+):(\S+)/g),
    ([, address = '', port = '', peerAddress = '', peerPort = '']) => ({
      local: [address, port],
      peer: [peerAddress, peerPort],
    }),
  );
}

/** Selects one socket in the syntax of `ss`. */
function formatFilter({ local, peer }: Socket): string {
  return `src ${local.join(':')} and dst ${peer.join(':')}`;
}
