/**
 * Probes each network feature on a small network in fresh namespaces. This is the entry point of the process that
 * `probe.ts` starts there. It prints one JSON line and exits, which destroys the namespaces.
 */
import { connect } from 'node:net';
import { recordOf } from '../../../base/record-of.ts';
import { isProgram } from '../../../base/modules/is-program.ts';
import { NETNS } from './addresses.ts';
import { FaultRules, type IptablesName } from './fault-rules.ts';
import { layNetwork } from './lay-network.ts';
import { attempt, tryCopies, tryDisconnect, tryNetem, tryRate } from './shaping-abilities.ts';
import { NETNS_SITE } from './site.ts';
import { tool } from './tool.ts';
import { prepareMounts } from './unshare.ts';

export const ABILITIES = [
  'network',
  'drop',
  'loss',
  'copies',
  'disconnect',
  'htb',
  'rate',
  'netem',
] as const;
export type Ability = (typeof ABILITIES)[number];

/** For each feature, true or the error from its probe. */
export interface Measured {
  readonly iptables: IptablesName | null;
  readonly abilities: Readonly<Record<Ability, true | string>>;
}

const NODES = ['n1', 'n2'] as const;

/** Probes every feature. It must run as PID 1 of fresh namespaces, so that its exit also removes the network. */
export async function measureAbilities(): Promise<Measured> {
  const network = await attempt(async () => {
    await prepareMounts([]);
    await layNetwork(NODES);
    if ((await dial(ANSWER_MS)) !== 'ECONNREFUSED')
      throw new Error('a packet from the hub to a node did not arrive');
  });
  if (network !== true) return measured(null, { network });
  const [packets, disconnect, rate, netem, htb] = await Promise.all([
    measurePackets(),
    attempt(() => tryDisconnect(NETNS.gateway, 'the connection stayed open after ss -K')),
    // These use different nodes, because an interface can have only one root qdisc.
    tryRate(NETNS_SITE, 'n1'),
    tryNetem(NETNS_SITE, 'n2'),
    attempt(() => tool(['tc', 'qdisc', 'add', 'dev', 'lo', 'root', 'htb'])),
  ]);
  const { iptables, drop, loss, copies } = packets;
  return measured(iptables, { network, drop, loss, copies, disconnect, htb, rate, netem });
}

function measured(
  iptables: IptablesName | null,
  tried: Partial<Record<Ability, true | string>>,
): Measured {
  const missing = 'not probed, because the network could not be created';
  return { iptables, abilities: recordOf(ABILITIES, (ability) => tried[ability] ?? missing) };
}

/** Finds the first iptables variant whose rules both drop packets and can be removed, and probes its other features. */
async function measurePackets(): Promise<
  Pick<Measured, 'iptables'> & Record<'drop' | 'loss' | 'copies', true | string>
> {
  let said: true | string = 'iptables was not found';
  for (const iptables of ['iptables', 'iptables-legacy'] as const) {
    const drop = await attempt(() => tryDrop(iptables));
    if (drop === true) {
      const loss = await attempt(() => tryLoss(iptables));
      return { iptables, drop, loss, copies: await tryCopies(NETNS_SITE, iptables, 'n1') };
    }
    // The default variant's error is more useful than a report that the legacy one is missing.
    if (iptables === 'iptables') said = drop;
  }
  return { iptables: null, drop: said, loss: said, copies: said };
}

async function tryDrop(iptables: IptablesName): Promise<void> {
  const rules = new FaultRules(iptables);
  await rules.apply(1, [['n2', 'n1']], { type: 'cut' });
  const answer = await dial(SILENCE_MS);
  const { packets } = await rules.undo(1);
  if (answer !== 'silence' || packets === 0) throw new Error('a DROP rule let a packet pass');
  if ((await dial(ANSWER_MS)) !== 'ECONNREFUSED')
    throw new Error('packets were still dropped after the rule was removed');
}

async function tryLoss(iptables: IptablesName): Promise<void> {
  const rules = new FaultRules(iptables);
  await rules.apply(2, [['n2', 'n1']], { type: 'lose', percent: 99.9999, burst: 1 });
  await dial(SILENCE_MS);
  const { packets } = await rules.undo(2);
  if (packets === 0) throw new Error('the statistic match dropped no packets');
}

/** Connects to a closed port of n1 from the proxy address of n2. A refusal proves that packets travelled both ways. */
function dial(patienceMs: number): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host: NETNS.node('n1'), port: 9, localAddress: NETNS.proxy('n2') });
    const end = (answer: string): void => {
      socket.destroy();
      resolve(answer);
    };
    socket.setTimeout(patienceMs, () => end('silence'));
    socket.on('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
    socket.on('connect', () => end('connected'));
  });
}

/**
 * How long to wait for a response that is expected, and for one that is not. A response normally takes microseconds.
 */
const ANSWER_MS = 2_000;
const SILENCE_MS = 30;

async function entry(): Promise<void> {
  process.stdout.write(`${JSON.stringify(await measureAbilities())}\n`);
  process.exit(0);
}

if (isProgram(import.meta.url)) void entry(); // require() rejects modules with a top-level await.
