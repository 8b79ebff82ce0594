/** Implements `hermes cluster partition|fault|heal`. */
import { UserError } from '../../base/user-error.ts';
import { faultText } from '../../harness/nemesis/fault-text.ts';
import type { FaultReport } from '../../harness/nemesis/fault.ts';
import type { Capabilities } from '../../harness/target.ts';
import {
  chosenNodes,
  effectText,
  inflict,
  lastingFault,
  resolved,
  wishedFault,
} from '../../harness/cluster/supervisor/faults.ts';
import { partitionLinks } from './partition-groups.ts';
import { nameFlag } from './status-text.ts';
import { withHolder } from '../../harness/cluster/supervisor/with-holder.ts';

export interface Told {
  readonly report: FaultReport;
  readonly lines: readonly string[];
}

/** Partitions the network between the groups of nodes in `words`. */
export async function partitionNodes(cluster: string, words: readonly string[]): Promise<Told> {
  return withHolder(cluster, async (holder, { nodes, capabilities }) => {
    const names = nodes.map(({ name }) => name);
    refuseUnable(capabilities, 'partition');
    const links = partitionLinks(words, names);
    const fault = lastingFault({ kind: 'partition', shape: 'links', links });
    const report = await inflict(holder, fault);
    const lines = [
      `#${report.id} ${faultText(fault, names)}`,
      `  to heal it: hermes cluster heal${nameFlag(cluster)}`,
    ];
    return { report, lines };
  });
}

export interface FaultFlags {
  /** The fault's parameters, each as `name=number`. */
  readonly set: readonly string[];
  /** The duration in seconds. By default the fault lasts until it is healed. */
  readonly seconds: string | undefined;
  /** By default a new seed is used each time. */
  readonly seed: string | undefined;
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
  const seconds = secondsOf(flags.seconds);
  return withHolder(cluster, async (holder, { nodes, capabilities }) => {
    const names = nodes.map(({ name }) => name);
    const wish = {
      text,
      nodes: chosenNodes(rest, names),
      params: paramsOf(flags.set),
      seed: flags.seed ?? Date.now(),
    };
    const fault = await resolved(holder, wishedFault(wish, names));
    const shape = `${fault.kind}:${fault.shape}` as const;
    const what = capabilities[shape] === undefined ? fault.kind : shape;
    refuseUnable(capabilities, what);
    const report = await inflict(holder, fault);
    print(`#${report.id} ${faultText(fault, names)}`);
    if (seconds === undefined) {
      const { connectionsReset } = report.counters;
      if (fault.kind === 'member')
        print(`  ${report.nodes.join(' ') || 'no nodes'}: ${effectText(report)}`);
      if (connectionsReset !== undefined) print(`  ${effectText(report)}`);
      else print(`  to heal it: hermes cluster heal${nameFlag(cluster)}`);
      return { report };
    }
    await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
    const last = await holder.call('undo', { id: report.id });
    print(`#${last.id} healed: ${effectText(last)}`);
    return { report: last };
  });
}

function refuseUnable(capabilities: Capabilities, what: keyof Capabilities): void {
  const able = capabilities[what];
  if (able !== true) throw new UserError(`this cluster does not support ${what} faults: ${able}.`);
}

/** Heals the faults with the given ids or, if none are given, all faults except kills. */
export async function healFaults(
  cluster: string,
  words: readonly string[],
): Promise<{ healed: readonly FaultReport[]; lines: readonly string[] }> {
  return withHolder(cluster, async (holder, { faults }) => {
    const ids = words.map((word) => Number(word.replace(/^#/, '')));
    for (const [i, id] of ids.entries())
      if (!faults.some((fault) => fault.id === id))
        throw new UserError(
          `fault ${words[i]} is not active.`,
          'List the active faults with: hermes cluster status',
        );
    const chosen = faults.filter(({ id, kind }) =>
      ids.length > 0 ? ids.includes(id) : kind !== 'kill',
    );
    const healed = await Promise.all(chosen.map(({ id }) => holder.call('undo', { id })));
    const lines = healed.map((report) =>
      report.left === true
        ? `#${report.id} could not be healed: ${report.error} (to retry: hermes cluster heal ${report.id}${nameFlag(cluster)})`
        : `#${report.id} healed: ${report.error ?? effectText(report)}`,
    );
    const dead = faults.filter((fault) => fault.kind === 'kill' && !chosen.includes(fault));
    if (healed.length === 0) lines.push('no active faults');
    if (dead.length > 0) {
      const names = dead.flatMap(({ nodes }) => (nodes === 'leader' ? [] : nodes)).join(' ');
      lines.push(`  still down: ${names} (hermes cluster restart ${names}${nameFlag(cluster)})`);
    }
    return { healed, lines };
  });
}

function paramsOf(texts: readonly string[]): Record<string, number> {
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

function secondsOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const seconds = Number(text);
  if (text.trim() === '' || !(seconds >= 0) || seconds > 86_400)
    throw new UserError(`Invalid --for "${text}": expected a number of seconds from 0 to 86400.`);
  return seconds;
}
