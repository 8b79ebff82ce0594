/**
 * Pure functions that translate link faults into `tc -batch` commands and parse the counters of `tc -s`.
 *
 * On the sending node, the root qdisc is an htb that passes unaffected links untouched. A u32 filter classifies the
 * packets of an affected link by destination. Under that class, each fault has its own qdisc in a chain: a tbf for a
 * rate limit and a netem for everything else.
 */
import type { PacketEffect } from '../../nemesis/link-effects.ts';

/** The packet effects that tc applies on the sending node. */
export type LinkShaping = Exclude<PacketEffect, { readonly type: 'cut' | 'lose' }>;

/** tc writes handles and class ids in hexadecimal. */
const hex = (n: number): string => n.toString(16);

/** The interface that connects a node to its peers. */
export const DEVICE = 'eth0';
export const ROOT = '1:';
export const classId = (minor: number): string => `${ROOT}${hex(minor)}`;
export const handle = (major: number): string => `${hex(major)}:`;

/** The rate of the htb classes. It is higher than that of any link, so the classes themselves impose no limit. */
const UNLIMITED_KBIT = 10_000_000;
const UNLIMITED = `rate ${UNLIMITED_KBIT}kbit ceil ${UNLIMITED_KBIT}kbit quantum 60000`;
/** The number of packets that a netem queues before dropping, which is about one second of a busy replica's traffic. */
const NETEM_LIMIT = 20_000;
/**
 * The minimum burst and queue size of a tbf. At higher rates, the burst is 20 ms and the queue is 500 ms of traffic.
 */
const MIN_BURST_BYTES = 3_200;
const MIN_HELD_BYTES = 16 * 1024;
const BYTES_PER_KBIT = 125;

export const ROOT_LINE = `qdisc add dev ${DEVICE} root handle ${ROOT} htb`;
export const REMOVE_ROOT_LINE = `qdisc del dev ${DEVICE} root`;

export function classLine(minor: number): string {
  return `class add dev ${DEVICE} parent ${ROOT} classid ${classId(minor)} htb ${UNLIMITED}`;
}

export function removeClassLine(minor: number): string {
  return `class del dev ${DEVICE} classid ${classId(minor)}`;
}

/** Returns the command that adds a fault's qdisc under a class or under another fault's qdisc. */
export function queueLine(parent: string, major: number, shaping: LinkShaping): string {
  const qdisc = qdiscArgs(shaping);
  return `qdisc add dev ${DEVICE} parent ${parent} handle ${handle(major)} ${qdisc}`;
}

/** Returns the command that lifts a rate limit, so that its queue drains immediately. */
export function liftRateLine(parent: string, qdiscHandle: string): string {
  return `qdisc change dev ${DEVICE} parent ${parent} handle ${qdiscHandle} ${tokenBucket(UNLIMITED_KBIT)}`;
}

/** Returns the command that classifies packets for this address. The lowest `priority` wins. */
export function filterLine(priority: number, address: string, minor: number): string {
  return `filter add dev ${DEVICE} parent ${ROOT} protocol ip prio ${priority} u32 match ip dst ${address}/32 flowid ${classId(minor)}`;
}

/** Returns the command that removes all filters of one priority. */
export function removeFilterLine(priority: number): string {
  return `filter del dev ${DEVICE} parent ${ROOT} protocol ip prio ${priority}`;
}

/** Returns one reordering that delays a packet whenever either of the two would, for the longer of their delays. */
export function mergeReorderings(a: LinkShaping, b: LinkShaping): LinkShaping {
  if (a.type !== 'reorder' || b.type !== 'reorder') throw new RangeError('expected reorderings');
  const merged = a.percent + b.percent - (a.percent * b.percent) / 100;
  return { type: 'reorder', percent: merged, delayMs: Math.max(a.delayMs, b.delayMs) };
}

/** Returns the tc arguments of the qdisc that implements a shaping. */
export function qdiscArgs(shaping: LinkShaping): string {
  if (shaping.type === 'rate') return tokenBucket(shaping.kbit);
  return `netem limit ${NETEM_LIMIT} ${netem(shaping)}`;
}

function tokenBucket(kbit: number): string {
  const bytesPerSecond = kbit * BYTES_PER_KBIT;
  const burst = Math.max(MIN_BURST_BYTES, Math.round(bytesPerSecond / 50));
  const queueBytes = Math.max(MIN_HELD_BYTES, Math.round(bytesPerSecond / 2));
  return `tbf rate ${kbit}kbit burst ${burst}b limit ${queueBytes}b`;
}

function netem(shaping: Exclude<LinkShaping, { type: 'rate' }>): string {
  switch (shaping.type) {
    case 'delay':
      return `delay ${delay(shaping)}`;
    case 'reorder':
      // netem's `reorder` is the share of packets that are sent immediately, overtaking the delayed ones.
      return `delay ${micros(shaping.delayMs)} reorder ${percent(100 - shaping.percent)}`;
    case 'duplicate':
      return `duplicate ${percent(shaping.percent)}`;
    case 'corrupt':
      return `corrupt ${percent(shaping.percent)}`;
  }
}

/**
 * Returns the arguments of netem's `delay`. netem applies jitter on both sides of the delay, whereas the `uniform`
 * distribution of hermes only adds up to `jitterMs`.
 */
function delay({ delayMs, jitterMs, distribution }: LinkShaping & { type: 'delay' }): string {
  if (jitterMs === 0) return micros(delayMs);
  if (distribution === 'uniform')
    return `${micros(delayMs + jitterMs / 2)} ${micros(jitterMs / 2)}`;
  return `${micros(delayMs)} ${micros(jitterMs)} distribution ${distribution}`;
}

const micros = (ms: number): string => `${Math.round(ms * 1000)}us`;
const percent = (share: number): string => `${Number(share.toFixed(4))}%`;

/** The statistics of one qdisc. */
export interface QueueCount {
  readonly handle: string;
  /** The packets that were sent or are still queued. */
  readonly packets: number;
  readonly waiting: number;
  readonly dropped: number;
  /** For netem, the packets that overtook queued ones. */
  readonly requeued: number;
  /** For tbf, how often a packet had to wait. */
  readonly throttled: number;
}

/** Parses the output of `tc -s -j qdisc show`, ignoring qdiscs without a handle. */
export function parseQueueCounts(json: string): QueueCount[] {
  const qdiscs = json.trim() === '' ? [] : (JSON.parse(json) as Partial<TcQdisc>[]);
  return qdiscs
    .filter((each) => each.handle !== undefined && each.handle !== '0:')
    .map((each) => ({
      handle: each.handle as string,
      packets: (each.packets ?? 0) + (each.qlen ?? 0),
      waiting: each.qlen ?? 0,
      dropped: each.drops ?? 0,
      requeued: each.requeues ?? 0,
      throttled: each.overlimits ?? 0,
    }));
}

/** The fields of tc's JSON output that are used. */
type TcQdisc = { readonly handle: string } & Readonly<
  Record<'packets' | 'drops' | 'overlimits' | 'requeues' | 'qlen', number>
>;
