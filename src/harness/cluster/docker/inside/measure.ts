/**
 * Tries which faults on packets work in a container, one that belongs to no cluster. Entry of that container's
 * program: prints one line of JSON and ends.
 */
import {
  attempt,
  tryCopies,
  tryDisconnect,
  tryNetem,
  tryRate,
} from '../../netns/shaping-abilities.ts';
import type { Site } from '../../netns/site.ts';
import { tool } from '../../netns/tool.ts';

/** Each: true, or why not. */
export type PacketMeans = Readonly<
  Record<'drop' | 'loss' | 'disconnect' | 'netem' | 'rate' | 'copies', true | string>
>;

const HOST = '127.0.0.1';

const here: Site = {
  addresses: () => [HOST],
  run: (_node, argv, input = '') => tool(argv, { input }),
};

/** Adds an iptables rule, and removes it again. */
async function tryRule(match: readonly string[]): Promise<void> {
  const rule = ['OUTPUT', '-d', '192.0.2.1', ...match, '-j', 'DROP'];
  await tool(['iptables', '-w', '5', '-A', ...rule]);
  await tool(['iptables', '-w', '5', '-D', ...rule]);
}

async function measure(): Promise<PacketMeans> {
  const drop = await attempt(() => tryRule([]));
  const statistic = ['-m', 'statistic', '--mode', 'random', '--probability', '0.5'];
  // One after the other: they share the loopback interface and the table of rules.
  const loss = await attempt(() => tryRule(statistic));
  const netem = await tryNetem(here, '');
  const rate = await tryRate(here, '');
  const copies = await tryCopies(here, 'iptables', '');
  const stays = 'the kernel resets no connections from outside (INET_DIAG_DESTROY)';
  const disconnect = await attempt(() => tryDisconnect(HOST, stays));
  return { drop, loss, disconnect, netem, rate, copies };
}

process.stdout.write(`${JSON.stringify(await measure())}\n`);
