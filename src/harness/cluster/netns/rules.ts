/**
 * Faults as iptables rules: text for `iptables-restore --noflush`, and what `iptables-save -c` counted.
 *
 * Each fault has two chains of its own in every namespace that it touches, named by its id. Applying
 * adds them, undoing removes exactly them; no other rule is ever touched, and nothing is flushed that
 * the fault did not make.
 */
import type { NodeName } from '../../../base/operation.ts';
import { within } from '../../../base/within.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { PacketEffect } from '../../nemesis/link-effects.ts';

/**
 * What happens to the packets of the links. All are dropped at the sender and at the receiver, a share (`lose`) where
 * they arrive: each by chance, or, with `burst` above 1, that many in a row in every 100·burst/percent packets. Of
 * packets that are sent twice the copy meets all other rules and queues too.
 */
export type Treatment = Extract<PacketEffect, { readonly type: 'cut' | 'lose' | 'duplicate' }>;

const chain = (id: number, hook: Hook): string => `HERMES-${id}-${hook}`;
const HOOKS = ['INPUT', 'OUTPUT'] as const;
type Hook = (typeof HOOKS)[number];

/** Nodes in whose namespaces a fault has rules, each with the lines of its two chains. */
export function rulesOf(
  id: number,
  links: readonly Link[],
  treatment: Treatment,
  addressesOf: (node: NodeName) => readonly string[],
): Map<NodeName, string[]> {
  const rules = new Map<NodeName, string[]>();
  const add = (node: NodeName, hook: Hook, match: string, verdict = 'DROP'): void => {
    const lines = within(rules, node, (): string[] => []);
    for (const condition of conditions(treatment))
      lines.push(`-A ${chain(id, hook)} ${match}${condition} -j ${verdict}`);
  };
  for (const [from, to] of links) {
    if (treatment.type !== 'duplicate')
      for (const address of addressesOf(from)) add(to, 'INPUT', `-s ${address}`);
    if (treatment.type === 'cut')
      for (const address of addressesOf(to)) add(from, 'OUTPUT', `-d ${address}`);
    if (treatment.type === 'duplicate')
      for (const address of addressesOf(to))
        // `--socket-exists` leaves out the copy: it passes the same chain, has no socket, and must not be counted
        // again.
        add(from, 'OUTPUT', `-d ${address} -m owner --socket-exists`, `TEE --gateway ${address}`);
  }
  return rules;
}

/**
 * Conditions of the rules. A burst takes several `nth` rules in a row, each of which sees only the packets that those
 * before it let pass: so each rule drops the packet after the one that the rule before it dropped.
 */
function conditions(treatment: Treatment): string[] {
  if (treatment.type === 'cut' || treatment.percent >= 100) return [''];
  const { percent } = treatment;
  const burst = treatment.type === 'lose' ? treatment.burst : 1;
  if (burst <= 1)
    return [` -m statistic --mode random --probability ${(percent / 100).toFixed(6)}`];
  const cycle = Math.max(burst + 1, Math.round((burst * 100) / percent));
  return Array.from(
    { length: burst },
    (_, r) => ` -m statistic --mode nth --every ${cycle - r} --packet 0`,
  );
}

/**
 * Input of `iptables-restore --noflush` that puts the chains of a fault in one namespace.
 * @param saved what `iptables-save` says is there; a jump that is there is not made again
 */
export function applyText(id: number, rules: readonly string[], saved = ''): string {
  const made = HOOKS.map((hook) => `:${chain(id, hook)} - [0:0]`);
  const jumps = HOOKS.filter((hook) => jumpsIn(saved, id, hook) === 0).map(
    (hook) => `-I ${hook} -j ${chain(id, hook)}`,
  );
  return ['*filter', ...made, ...rules, ...jumps, 'COMMIT', ''].join('\n');
}

/**
 * Input of `iptables-restore --noflush` that removes the rules of a fault which `iptables-save` shows, and nothing
 * else. Undefined: it shows none, as in a container that was started again.
 */
export function undoText(id: number, saved: string): string | undefined {
  const lines = HOOKS.flatMap((hook) => {
    const name = chain(id, hook);
    const jumps = Array.from({ length: jumpsIn(saved, id, hook) }, () => `-D ${hook} -j ${name}`);
    return new RegExp(`^:${name} `, 'm').test(saved)
      ? [...jumps, `-F ${name}`, `-X ${name}`]
      : jumps;
  });
  return lines.length === 0 ? undefined : ['*filter', ...lines, 'COMMIT', ''].join('\n');
}

function jumpsIn(saved: string, id: number, hook: Hook): number {
  const jump = new RegExp(`^(?:\\[\\d+:\\d+\\] )?-A ${hook} -j ${chain(id, hook)}$`, 'gm');
  return saved.match(jump)?.length ?? 0;
}

/** Packets and bytes that the rules of a fault struck, from the output of `iptables-save -c`. */
export function countersIn(saved: string, id: number): { packets: number; bytes: number } {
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

/** True if no chain of any fault is there, from the output of `iptables-save`. */
export function isClean(saved: string): boolean {
  return !/^:HERMES-/m.test(saved) && !/-j HERMES-/.test(saved);
}
