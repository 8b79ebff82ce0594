/**
 * Translates faults into input for `iptables-restore --noflush`, and parses the counters of `iptables-save -c`.
 *
 * Each fault has two chains, named after its id, in every namespace that it affects. Injecting adds them and healing
 * removes them. No other rule or chain is ever modified or flushed.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { PacketEffect } from '../../nemesis/link-effects.ts';

/**
 * The effect on a link's packets. `cut` drops all of them at the receiver, and those of TCP already at the sender. `lose` drops a share at
 * the receiver, either at random or, if `burst` exceeds 1, that many in a row out of every 100·burst/percent packets.
 * With `duplicate`, the copy also passes all other rules and queues.
 */
export type RuleEffect = Extract<PacketEffect, { readonly type: 'cut' | 'lose' | 'duplicate' }>;

/** What a pod still reaches while a partition isolates it, unless that link is cut too. */
export interface Surroundings {
  readonly addresses: readonly string[];
  /** The TCP ports of the kubelet's probes. Their source address depends on the network plugin. */
  readonly ports: readonly number[];
}

type Endpoint = readonly [address: string, port: string];

export interface Socket {
  readonly local: Endpoint;
  readonly peer: Endpoint;
}

const chain = (id: number, hook: Hook): string => `HERMES-${id}-${hook}`;
/** Only TCP hides a drop at the sender. For other protocols, `sendto` would fail with EPERM, which no network causes. */
const SILENT_AT_SENDER = ' -p tcp';
const HOOKS = ['INPUT', 'OUTPUT'] as const;
type Hook = (typeof HOOKS)[number];

/** Returns the rules of a fault's two chains for each affected node. */
export function buildRules(
  id: number,
  links: readonly Link[],
  effect: RuleEffect,
  getAddresses: (node: NodeName) => readonly string[],
): Map<NodeName, string[]> {
  const rules = new Map<NodeName, string[]>();
  const add = (node: NodeName, hook: Hook, match: string, verdict = 'DROP'): void => {
    const lines = rules.getOrInsertComputed(node, (): string[] => []);
    for (const condition of conditions(effect))
      lines.push(`-A ${chain(id, hook)} ${match}${condition} -j ${verdict}`);
  };
  for (const [from, to] of links) {
    if (effect.type !== 'duplicate')
      for (const address of getAddresses(from)) add(to, 'INPUT', `-s ${address}`);
    if (effect.type === 'cut')
      for (const address of getAddresses(to))
        add(from, 'OUTPUT', `-d ${address}${SILENT_AT_SENDER}`);
    if (effect.type === 'duplicate')
      for (const address of getAddresses(to))
        // `--socket-exists` excludes the copy, which traverses the same chain but has no socket and must not be counted
        // again.
        add(from, 'OUTPUT', `-d ${address} -m owner --socket-exists`, `TEE --gateway ${address}`);
  }
  return rules;
}

/** Returns the rules that drop a node's incoming packets and its outgoing TCP, except for loopback, DNS and its surroundings. */
export function buildIsolationRules(id: number, { addresses, ports }: Surroundings): string[] {
  const directions = [
    { hook: 'INPUT', device: '-i', peer: '-s', peerPort: '--sport', ownPort: '--dport' },
    { hook: 'OUTPUT', device: '-o', peer: '-d', peerPort: '--dport', ownPort: '--sport' },
  ] as const;
  return directions.flatMap(({ hook, device, peer, peerPort, ownPort }) => {
    const exceptions = [
      `${device} lo`,
      ...addresses.map((address) => `${peer} ${address}`),
      ...['udp', 'tcp'].map((protocol) => `-p ${protocol} ${peerPort} 53`),
      ...ports.map((port) => `-p tcp ${ownPort} ${port}`),
    ];
    const rules = exceptions.map((match) => ` ${match} -j RETURN`);
    const drop = `${hook === 'OUTPUT' ? SILENT_AT_SENDER : ''} -j DROP`;
    return [...rules, drop].map((rule) => `-A ${chain(id, hook)}${rule}`);
  });
}

/**
 * Returns the rules that answer the next segment of each socket with a reset. They spare resets, and the SYN of a new
 * connection. What the node sends to itself in the name of a peer also passes the rules of a partition.
 */
export function buildResetRules(id: number, sockets: readonly Socket[]): string[] {
  const match = (from: Endpoint, to: Endpoint): string =>
    `-s ${from[0]} -d ${to[0]} -p tcp --sport ${from[1]} --dport ${to[1]}`;
  return sockets.flatMap(({ local, peer }) => [
    `-A ${chain(id, 'OUTPUT')} ${match(local, peer)} --tcp-flags SYN,RST NONE -j REJECT --reject-with tcp-reset`,
    `-A ${chain(id, 'OUTPUT')} -o lo ${match(peer, local)} -j ACCEPT`,
    `-A ${chain(id, 'INPUT')} -i lo ${match(peer, local)} -j ACCEPT`,
  ]);
}

/**
 * Returns the match conditions of the rules. A burst uses a series of `nth` rules. Each sees only the packets that the
 * previous rules passed, so it drops the packet right after the previous rule's.
 */
function conditions(effect: RuleEffect): string[] {
  if (effect.type === 'cut' || effect.percent >= 100) return [''];
  const { percent } = effect;
  const burst = effect.type === 'lose' ? effect.burst : 1;
  if (burst <= 1)
    return [` -m statistic --mode random --probability ${(percent / 100).toFixed(6)}`];
  const cycle = Math.max(burst + 1, Math.round((burst * 100) / percent));
  return Array.from(
    { length: burst },
    (_, r) => ` -m statistic --mode nth --every ${cycle - r} --packet 0`,
  );
}

/**
 * Returns the input for `iptables-restore --noflush` that installs a fault's chains in one namespace. If `saved` shows
 * that they exist, their rules are replaced atomically.
 */
export function formatInstall(id: number, rules: readonly string[], saved = ''): string {
  const chains = HOOKS.map((hook) => `:${chain(id, hook)} - [0:0]`);
  const jumps = HOOKS.filter((hook) => countJumps(saved, id, hook) === 0).map(
    (hook) => `-I ${hook} -j ${chain(id, hook)}`,
  );
  return ['*filter', ...chains, ...rules, ...jumps, 'COMMIT', ''].join('\n');
}

/**
 * Returns the input for `iptables-restore --noflush` that removes a fault's rules. Returns undefined if `iptables-save`
 * shows none, as after a failed installation.
 */
export function formatRemoval(id: number, saved: string): string | undefined {
  const lines = HOOKS.flatMap((hook) => {
    const name = chain(id, hook);
    const jumps = Array.from(
      { length: countJumps(saved, id, hook) },
      () => `-D ${hook} -j ${name}`,
    );
    return new RegExp(`^:${name} `, 'm').test(saved)
      ? [...jumps, `-F ${name}`, `-X ${name}`]
      : jumps;
  });
  return lines.length === 0 ? undefined : ['*filter', ...lines, 'COMMIT', ''].join('\n');
}

function countJumps(saved: string, id: number, hook: Hook): number {
  const jump = new RegExp(`^(?:\\[\\d+:\\d+\\] )?-A ${hook} -j ${chain(id, hook)}$`, 'gm');
  return saved.match(jump)?.length ?? 0;
}

/** Parses the packets and bytes that a fault's rules matched from the output of `iptables-save -c`. */
export function parseCounters(saved: string, id: number): { packets: number; bytes: number } {
  const names = new Set(HOOKS.map((hook) => chain(id, hook)));
  const total = { packets: 0, bytes: 0 };
  for (const line of saved.split('\n')) {
    const match = /^\[(\d+):(\d+)\] -A (\S+) .*-j (?:DROP|TEE .*)$/.exec(line);
    if (match === null || !names.has(match[3] as string)) continue;
    total.packets += Number(match[1]);
    total.bytes += Number(match[2]);
  }
  return total;
}
