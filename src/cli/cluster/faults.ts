/** Implements `hermes cluster partition|fault|heal`. */
import { parseDuration } from '../../base/parse-duration.ts';
import { sleep } from '../../base/timers.ts';
import { UserError } from '../../base/user-error.ts';
import { killsNodes } from '../../nemesis/constraints.ts';
import { formatEffect } from '../../nemesis/effect-text.ts';
import { formatFault } from '../../nemesis/fault-text.ts';
import type { Injection, FaultReport } from '../../nemesis/fault.ts';
import type { Capabilities } from '../../cluster/system.ts';
import {
  parseNodeNames,
  injectFault,
  manualFault,
  resolveFaultLeader,
  buildFault,
} from '../../cluster/supervisor/faults.ts';
import { type Confirm, confirmKill } from './last-copy.ts';
import { partitionLinks } from './partition-groups.ts';
import { nameFlag } from './status-text.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';

export interface FaultOutput {
  readonly report: FaultReport;
  readonly lines: readonly string[];
}

/** Partitions the network between the groups of nodes in `words`. */
export async function partitionNodes(
  cluster: string,
  words: readonly string[],
): Promise<FaultOutput> {
  return withSupervisor(cluster, async (supervisor, { nodes, capabilities }) => {
    const names = nodes.map(({ name }) => name);
    assertSupported(capabilities, 'partition');
    const links = partitionLinks(words, names);
    const fault = manualFault({ kind: 'partition', shape: 'links', links });
    const report = await injectFault(supervisor, fault);
    const lines = [
      `#${report.id} ${formatFault(fault, names)}`,
      `  to heal it: hermes cluster heal${nameFlag(cluster)}`,
    ];
    return { report, lines };
  });
}

export interface FaultFlags {
  /** The fault's parameters, each as `name=number`. */
  readonly set: readonly string[];
  /** The duration, in seconds or with a unit. By default the fault lasts until it is healed. */
  readonly seconds: string | undefined;
  /** The seed for the fault's random choices. By default a new seed is used each time. */
  readonly seed: string | undefined;
  readonly confirm: Confirm | undefined;
}

/** Injects a fault. If `seconds` is set, waits that long, heals the fault and reports its effect. */
export async function applyFault(
  cluster: string,
  words: readonly string[],
  flags: FaultFlags,
  print: (line: string) => void,
): Promise<{ report: FaultReport }> {
  const [text, ...rest] = words;
  if (text === undefined)
    throw new UserError(
      'missing the fault to inject.',
      'For example: hermes cluster fault messages:lose',
    );
  const seconds = parseSeconds(flags.seconds);
  return withSupervisor(cluster, async (supervisor, { nodes, capabilities }) => {
    const names = nodes.map(({ name }) => name);
    const request = {
      text,
      nodes: parseNodeNames(rest, names),
      params: parseParams(flags.set),
      seed: flags.seed ?? Date.now(),
    };
    const fault = await resolveFaultLeader(supervisor, buildFault(request, names));
    const shape = `${fault.kind}:${fault.shape}` as const;
    const capability = capabilities[shape] === undefined ? fault.kind : shape;
    assertSupported(capabilities, capability);
    const victims = killsNodes(fault) && !fault.params['survivors'] ? fault.nodes : [];
    if (flags.confirm !== undefined && victims !== 'leader' && victims.length > 0)
      await confirmKill(cluster, victims, flags.confirm);
    const report = await injectFault(supervisor, fault);
    print(`#${report.id} ${formatFault(fault, names)}`);
    if (seconds === undefined) {
      const { connectionsReset } = report.counters;
      if (fault.kind === 'member')
        print(`  ${report.nodes.join(' ') || 'no nodes'}: ${formatEffect(report)}`);
      // Without its id, `heal` leaves a kill in place.
      const id = fault.kind === 'kill' ? ` ${report.id}` : '';
      if (connectionsReset !== undefined) print(`  ${formatEffect(report)}`);
      else print(`  to heal it: hermes cluster heal${id}${nameFlag(cluster)}`);
      return { report };
    }
    await sleep(seconds * 1000);
    const finalReport = await supervisor.call('undo', { id: report.id });
    print(formatHealing(cluster, finalReport));
    return { report: finalReport };
  });
}

function assertSupported(capabilities: Capabilities, capability: keyof Capabilities): void {
  const support = capabilities[capability];
  if (support !== true)
    throw new UserError(`this cluster does not support ${capability} faults: ${support}.`);
}

/** Heals the faults with the given ids or, if none are given, all faults except kills. */
export async function healFaults(
  cluster: string,
  words: readonly string[],
  print: (line: string) => void,
): Promise<{ healed: readonly FaultReport[]; lines: readonly string[] }> {
  return withSupervisor(cluster, async (supervisor, { faults }) => {
    const ids = words.map((word) => Number(word.replace(/^#/, '')));
    for (const [i, id] of ids.entries())
      if (!faults.some((fault) => fault.id === id))
        throw new UserError(
          `fault ${words[i]} is not active.`,
          'List the active faults with: hermes cluster status',
        );
    const selectedFaults = faults.filter(({ id, kind }) =>
      ids.length > 0 ? ids.includes(id) : kind !== 'kill',
    );
    const remaining = faults.filter((fault) => !selectedFaults.includes(fault));
    const awaited = describeKills(cluster, remaining);
    if (awaited !== undefined && selectedFaults.some(({ kind }) => kind === 'member'))
      print(`healing a membership change may wait for the restart of ${awaited}`);
    const healed = await Promise.all(
      selectedFaults.map(({ id }) => supervisor.call('undo', { id })),
    );
    const lines = healed.map((report) => formatHealing(cluster, report));
    if (healed.length === 0) lines.push('no active faults');
    const down = describeKills(cluster, (await supervisor.call('describe', {})).faults);
    if (down !== undefined) lines.push(`  still down: ${down}`);
    return { healed, lines };
  });
}

/** An error leaves something to heal, unless it only explains why a join or a leave never took effect. */
export function isUnhealed({ error, left: isActive, counters }: FaultReport): boolean {
  const { joined, dismissed, left, returned = 0 } = counters;
  const isRestored = (joined === 0 && dismissed !== undefined) || (left === 0 && returned > 0);
  return isActive === true || (error !== undefined && !isRestored);
}

export function formatHealing(cluster: string, report: FaultReport): string {
  const { id, error, left, nodes, counters } = report;
  if (!isUnhealed(report)) return `#${id} healed: ${error ?? formatEffect(report)}`;
  const rejoin = counters['returned'] === 0 ? `join --node ${nodes[0]}` : undefined;
  const retry = left === true ? `heal ${id}` : rejoin;
  const hint =
    retry === undefined ? '' : ` (to retry: hermes cluster ${retry}${nameFlag(cluster)})`;
  return `#${id} could not be healed: ${error}${hint}`;
}

/** Names the killed nodes, if there are any, and the command that restarts them. */
function describeKills(cluster: string, faults: readonly Injection[]): string | undefined {
  const names = faults
    .flatMap(({ kind, nodes }) => (kind === 'kill' && nodes !== 'leader' ? nodes : []))
    .join(' ');
  if (names === '') return undefined;
  return `${names} (hermes cluster restart ${names}${nameFlag(cluster)})`;
}

function parseParams(texts: readonly string[]): Record<string, number> {
  return Object.fromEntries(
    texts.map((text) => {
      const [, name, value] = /^(\w+)=(-?\d+(?:\.\d+)?)$/.exec(text) ?? [];
      if (name === undefined)
        throw new UserError(
          `Invalid --set "${text}": expected NAME=NUMBER.`,
          'For example: --set percent=30',
        );
      return [name, Number(value)];
    }),
  );
}

function parseSeconds(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = parseDuration(text);
  const seconds = ms === undefined ? Number(text) : ms / 1000;
  if (text.trim() === '' || !(seconds >= 0) || seconds > 86_400)
    throw new UserError(`Invalid --for "${text}": expected a duration of up to 24h, such as 5s.`);
  return seconds;
}
