/**
 * Probes each network feature on a small network in fresh namespaces. This is the entry point of the process that
 * `probe.ts` starts there. It prints one JSON line and exits, which destroys the namespaces.
 */
import { connect } from 'node:net';
import { fromKeys } from '../../base/from-keys.ts';
import { isProgram } from '../../base/modules/is-program.ts';
import { NETNS } from './addresses.ts';
import { FaultRules } from './fault-rules.ts';
import { createNetwork } from './create-network.ts';
import {
  attempt,
  probeDuplication,
  probeDisconnect,
  probeNetem,
  probeRate,
} from './shaping-probes.ts';
import { type IptablesName, netnsSite } from './site.ts';
import { runTool } from './tool.ts';
import { prepareMounts } from './unshare.ts';

export const NETWORK_FEATURES = [
  'network',
  'drop',
  'loss',
  'copies',
  'disconnect',
  'htb',
  'rate',
  'netem',
] as const;
export type NetworkFeature = (typeof NETWORK_FEATURES)[number];

/** The working iptables variant and, for each network feature, true or the error from its probe. */
export interface FeatureProbe {
  readonly iptables: IptablesName | null;
  readonly abilities: Readonly<Record<NetworkFeature, true | string>>;
}

export const WITHOUT_IPTABLES = 'not probed, because iptables does not work';

const NODES = ['n1', 'n2'] as const;

/** Probes every feature. It must run in fresh namespaces, so that its exit also removes the network. */
export async function probeFeatures(): Promise<FeatureProbe> {
  const network = await attempt(async () => {
    await prepareMounts([]);
    await createNetwork(NODES);
    if ((await dial(RESPONSE_TIMEOUT_MS)) !== 'ECONNREFUSED')
      throw new Error('a packet from the hub to a node did not arrive');
  });
  if (network !== true) return buildResult(null, { network });
  const [packets, disconnect, rate, netem, htb] = await Promise.all([
    probeIptables(),
    attempt(() => probeDisconnect(NETNS.gateway, 'the connection stayed open after ss -K')),
    // The rate and netem probes use different nodes, because an interface can have only one root qdisc.
    probeRate(netnsSite(), 'n1'),
    probeNetem(netnsSite(), 'n2'),
    attempt(() => runTool(['tc', 'qdisc', 'add', 'dev', 'lo', 'root', 'htb'])),
  ]);
  const { iptables, drop, loss, copies } = packets;
  return buildResult(iptables, { network, drop, loss, copies, disconnect, htb, rate, netem });
}

function buildResult(
  iptables: IptablesName | null,
  results: Partial<Record<NetworkFeature, true | string>>,
): FeatureProbe {
  const notProbedReason = 'not probed, because the network could not be created';
  return {
    iptables,
    abilities: fromKeys(NETWORK_FEATURES, (feature) => results[feature] ?? notProbedReason),
  };
}

/** Finds the first iptables variant whose rules both drop packets and can be removed, and probes its other features. */
async function probeIptables(): Promise<
  Pick<FeatureProbe, 'iptables'> & Record<'drop' | 'loss' | 'copies', true | string>
> {
  let error: true | string = 'iptables was not found';
  for (const iptables of ['iptables', 'iptables-legacy'] as const) {
    const site = netnsSite(iptables);
    const drop = await attempt(() => tryDrop(new FaultRules(site)));
    if (drop === true) {
      const loss = await attempt(() => tryLoss(new FaultRules(site)));
      return { iptables, drop, loss, copies: await probeDuplication(site, 'n1') };
    }
    // The error from the default iptables is more useful than a report that iptables-legacy is missing.
    if (iptables === 'iptables') error = drop;
  }
  return { iptables: null, drop: error, loss: WITHOUT_IPTABLES, copies: WITHOUT_IPTABLES };
}

async function tryDrop(rules: FaultRules): Promise<void> {
  await rules.apply(1, [['n2', 'n1']], { type: 'cut' });
  const result = await dial(SILENCE_MS);
  const { packets } = await rules.undo(1);
  if (result !== 'silence' || packets === 0) throw new Error('a DROP rule let a packet pass');
  if ((await dial(RESPONSE_TIMEOUT_MS)) !== 'ECONNREFUSED')
    throw new Error('packets were still dropped after the rule was removed');
}

async function tryLoss(rules: FaultRules): Promise<void> {
  await rules.apply(2, [['n2', 'n1']], { type: 'lose', percent: 99.9999, burst: 1 });
  await dial(SILENCE_MS);
  const { packets } = await rules.undo(2);
  if (packets === 0) throw new Error('the statistic match dropped no packets');
}

/** Connects to a closed port of n1 from the proxy address of n2. A refusal proves that packets travelled both ways. */
function dial(timeoutMs: number): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host: NETNS.node('n1'), port: 9, localAddress: NETNS.proxy('n2') });
    const end = (result: string): void => {
      socket.destroy();
      resolve(result);
    };
    socket.setTimeout(timeoutMs, () => end('silence'));
    socket.on('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
    socket.on('connect', () => end('connected'));
  });
}

/**
 * How long to wait for a response that is expected, and for one that is not. A response normally takes microseconds.
 */
const RESPONSE_TIMEOUT_MS = 2_000;
const SILENCE_MS = 30;

async function main(): Promise<void> {
  process.stdout.write(`${JSON.stringify(await probeFeatures())}\n`);
  process.exit(0);
}

if (isProgram(import.meta.url)) void main(); // require() rejects modules with a top-level await.
