/** Measures writes on real replicas whose links are limited by the link proxy. */
import { LinkProxy } from '../../cluster/proxy/link-proxy.ts';
import { FRAME_FORMAT } from '../../cluster/wire/frames.ts';
import { connect } from 'node:net';
import type { Injection, Link } from '../../nemesis/fault.ts';
import {
  Connection,
  type TestCluster,
  eventually,
  show,
  startReplicas,
  status,
} from './replicas.case.ts';

const HOST = '127.0.0.1';
/** The node with the higher id dials. */
const DIALLED: readonly Link[] = [
  ['n2', 'n1'],
  ['n3', 'n1'],
  ['n3', 'n2'],
];
const LINKS = DIALLED.flatMap(([from, to]): Link[] => [
  [from, to],
  [to, from],
]);

export interface NarrowLoad {
  readonly protocol: string;
  readonly clients: number;
  readonly writesPerClient: number;
  readonly valueBytes: number;
  readonly timeoutMs: number;
}

export interface NarrowResult {
  /** The number of responses of each kind, such as `OK` or `-UNKNOWN`. */
  readonly responses: Readonly<Record<string, number>>;
  /** The bytes that the busiest replica sent to each of its peers, as a multiple of the values that were written. */
  readonly amplification: number;
}

/** Writes through n3 while every link carries 20 Mbit/s, so that no quorum and no leader can avoid a narrow link. */
export async function writeOverNarrowLinks(load: NarrowLoad): Promise<NarrowResult> {
  const proxy = new LinkProxy(FRAME_FORMAT);
  try {
    await using cluster = await startProxied(proxy, load);
    const { port } = cluster.nodes[2]!;
    await using probe = await Connection.open(port);
    await eventually(async () => (await probe.command('SET ready 1')) === 'OK');
    proxy.apply(RATE_LIMIT);
    const responses: Record<string, number> = {};
    await Promise.all(
      Array.from({ length: load.clients }, (_, i) => write(port, i, load, responses)),
    );
    const sent = await Promise.all(
      cluster.nodes.map(async (node) => (await status(node)).counters['bytesSent']!),
    );
    const recipients = load.protocol === 'craq' ? 1 : 2;
    const writtenBytes = (responses['OK'] ?? 0) * load.valueBytes;
    return { responses, amplification: Math.max(...sent) / recipients / writtenBytes };
  } finally {
    proxy.close();
  }
}

const RATE_LIMIT: Injection = {
  id: 1,
  kind: 'link',
  shape: 'rate',
  atNs: 0,
  forNs: 0,
  nodes: [],
  links: LINKS,
  params: { kbit: 20_000 },
};

async function startProxied(proxy: LinkProxy, load: NarrowLoad): Promise<TestCluster> {
  const peerPorts = new Map<string, number>();
  const proxyPorts = new Map<string, number>();
  for (const [from, to] of DIALLED) {
    const route = () => connect({ host: HOST, port: peerPorts.get(to)!, noDelay: true });
    proxyPorts.set(`${from} ${to}`, await proxy.listen(from, to, HOST, route));
  }
  const flags = ['--protocol', load.protocol, '--op-timeout-ms', String(load.timeoutMs)];
  return startReplicas(3, flags, (from, to, port) => {
    peerPorts.set(`n${to + 1}`, port);
    return proxyPorts.get(`n${from + 1} n${to + 1}`) ?? port;
  });
}

/** Each write has its own key, so that none is coalesced, and its own connection, which an error may close. */
async function write(
  port: number,
  index: number,
  load: NarrowLoad,
  responses: Record<string, number>,
): Promise<void> {
  const value = 'v'.repeat(load.valueBytes);
  for (let i = 0; i < load.writesPerClient; i++) {
    await using client = await Connection.open(port);
    const [kind = ''] = show(await client.call('SET', `${index}:${i}`, value)).split(' ');
    responses[kind] = (responses[kind] ?? 0) + 1;
  }
}
