/**
 * What can be done inside fresh namespaces, tried one by one on a small network. Entry of the process
 * that `probe.ts` starts there: it prints one line of JSON and ends, and everything goes with it.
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

/** Each ability: true, or the error when it was tried. */
export interface Measured {
  readonly iptables: IptablesName | null;
  readonly abilities: Readonly<Record<Ability, true | string>>;
}

const NODES = ['n1', 'n2'] as const;

/** Tries everything. Must run as process 1 of fresh namespaces, whose end also removes the network. */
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
    // On two nodes, since an interface can have only one root discipline at a time.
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
  const missing = 'not tried, since there is no network to try it on';
  return { iptables, abilities: recordOf(ABILITIES, (ability) => tried[ability] ?? missing) };
}

/** Finds the first iptables whose rules drop packets and are gone when removed, and tries what else it can do. */
async function measurePackets(): Promise<
  Pick<Measured, 'iptables'> & Record<'drop' | 'loss' | 'copies', true | string>
> {
  let said: true | string = 'no iptables found';
  for (const iptables of ['iptables', 'iptables-legacy'] as const) {
    const drop = await attempt(() => tryDrop(iptables));
    if (drop === true) {
      const loss = await attempt(() => tryLoss(iptables));
      return { iptables, drop, loss, copies: await tryCopies(NETNS_SITE, iptables, 'n1') };
    }
    // The error of the default one says more than that the other one is missing.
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
    throw new Error('packets were still lost after the rule was removed');
}

async function tryLoss(iptables: IptablesName): Promise<void> {
  const rules = new FaultRules(iptables);
  await rules.apply(2, [['n2', 'n1']], { type: 'lose', percent: 99.9999, burst: 1 });
  await dial(SILENCE_MS);
  const { packets } = await rules.undo(2);
  if (packets === 0) throw new Error('the statistic match dropped nothing');
}

/** Dials a closed port of n1 as the proxy of n2 would: refused means that packets went both ways. */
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

/** How long to wait for an answer that must come, and for one that must not. It takes microseconds. */
const ANSWER_MS = 2_000;
const SILENCE_MS = 30;

async function entry(): Promise<void> {
  process.stdout.write(`${JSON.stringify(await measureAbilities())}\n`);
  process.exit(0);
}

if (isProgram(import.meta.url)) void entry(); // no await: require() refuses files with a top-level one
