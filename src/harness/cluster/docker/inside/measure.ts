/** The entry point of a throwaway container that probes which packet faults work. It prints one JSON line and exits. */
import {
  attempt,
  tryCopies,
  tryDisconnect,
  tryNetem,
  tryRate,
} from '../../netns/shaping-abilities.ts';
import type { Site } from '../../netns/site.ts';
import { tool } from '../../netns/tool.ts';

/** For each packet feature, true or the reason why it is unavailable. */
export type PacketMeans = Readonly<
  Record<'drop' | 'loss' | 'disconnect' | 'netem' | 'rate' | 'copies', true | string>
>;

const HOST = '127.0.0.1';

const here: Site = {
  addresses: () => [HOST],
  run: (_node, argv, input = '') => tool(argv, { input }),
};

/** Adds an iptables rule and removes it again. */
async function tryRule(match: readonly string[]): Promise<void> {
  const rule = ['OUTPUT', '-d', '192.0.2.1', ...match, '-j', 'DROP'];
  await tool(['iptables', '-w', '5', '-A', ...rule]);
  await tool(['iptables', '-w', '5', '-D', ...rule]);
}

async function measure(): Promise<PacketMeans> {
  const drop = await attempt(() => tryRule([]));
  const statistic = ['-m', 'statistic', '--mode', 'random', '--probability', '0.5'];
  // The probes run sequentially, because they share the loopback interface and the rule table.
  const loss = await attempt(() => tryRule(statistic));
  const netem = await tryNetem(here, '');
  const rate = await tryRate(here, '');
  const copies = await tryCopies(here, 'iptables', '');
  const stays = 'the kernel cannot reset connections (INET_DIAG_DESTROY)';
  const disconnect = await attempt(() => tryDisconnect(HOST, stays));
  return { drop, loss, disconnect, netem, rate, copies };
}

process.stdout.write(`${JSON.stringify(await measure())}\n`);
