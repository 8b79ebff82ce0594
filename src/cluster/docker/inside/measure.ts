/** The entry point of a throwaway container that probes which packet faults work. It prints one JSON line and exits. */
import type { PacketSupport } from '../../netns/probe.ts';
import {
  attempt,
  probeDuplication,
  probeDisconnect,
  probeNetem,
  probeRate,
} from '../../netns/shaping-probes.ts';
import type { Site } from '../../netns/site.ts';
import { runTool } from '../../netns/tool.ts';

/** The packet features, and whether packets can be dropped at all. */
export type PacketFeatures = PacketSupport & { readonly drop: true | string };

const HOST = '127.0.0.1';

const localSite: Site = {
  addresses: () => [HOST],
  run: (_node, argv, input = '') => runTool(argv, { input }),
};

/** Adds an iptables rule and removes it again. */
async function tryRule(match: readonly string[]): Promise<void> {
  const rule = ['OUTPUT', '-d', '192.0.2.1', ...match, '-j', 'DROP'];
  await runTool(['iptables', '-w', '5', '-A', ...rule]);
  await runTool(['iptables', '-w', '5', '-D', ...rule]);
}

async function measure(): Promise<PacketFeatures> {
  const drop = await attempt(() => tryRule([]));
  const statistic = ['-m', 'statistic', '--mode', 'random', '--probability', '0.5'];
  // The probes run sequentially, because they share the loopback interface and the rule table.
  const loss = await attempt(() => tryRule(statistic));
  const netem = await probeNetem(localSite, '');
  const rate = await probeRate(localSite, '');
  const copies = await probeDuplication(localSite, '');
  const unsupportedReason = 'the kernel cannot reset connections (INET_DIAG_DESTROY)';
  const disconnect = await attempt(() => probeDisconnect(HOST, unsupportedReason));
  return { drop, loss, disconnect, netem, rate, copies };
}

process.stdout.write(`${JSON.stringify(await measure())}\n`);
