/**
 * Link faults as lines for `tc -batch`, and what `tc -s` counted. Pure.
 *
 * At the node that sends, the root discipline is an htb, which packets of undisturbed links pass untouched. A u32
 * filter sorts packets of a disturbed link into a class by their destination. Under this class every fault has a
 * discipline of its own, one behind the other: a tbf for a rate, a netem for anything else.
 */
import type { LinkShaping } from '../testbed/network.ts';

/** Numbers of tc are hexadecimal. */
const hex = (n: number): string => n.toString(16);

/** The interface of a node that leads to its peers. */
export const DEVICE = 'eth0';
export const ROOT = '1:';
export const classId = (minor: number): string => `${ROOT}${hex(minor)}`;
export const handle = (major: number): string => `${hex(major)}:`;

/** Faster than any link, so that the classes themselves limit nothing. */
const UNLIMITED_KBIT = 10_000_000;
const UNLIMITED = `rate ${UNLIMITED_KBIT}kbit ceil ${UNLIMITED_KBIT}kbit quantum 60000`;
/** How many packets a netem may hold before it drops some: about a second of what a busy replica sends. */
const NETEM_LIMIT = 20_000;
/**
 * Least bytes that a tbf sends at once, and that it holds. Fast ones send 20 ms of their rate at once, and hold half
 * a second of it.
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

/** A fault's own discipline: behind the class, or behind that of another fault. */
export function queueLine(parent: string, major: number, shaping: LinkShaping): string {
  const what = disciplineOf(shaping);
  return `qdisc add dev ${DEVICE} parent ${parent} handle ${handle(major)} ${what}`;
}

/** Lets a rate's discipline send at once what it holds: its fault is over. */
export function openLine(parent: string, its: string): string {
  return `qdisc change dev ${DEVICE} parent ${parent} handle ${its} ${tokenBucket(UNLIMITED_KBIT)}`;
}

/** The filter that sends what goes to this address into a class. The lowest `priority` wins. */
export function filterLine(priority: number, address: string, minor: number): string {
  return `filter add dev ${DEVICE} parent ${ROOT} protocol ip prio ${priority} u32 match ip dst ${address}/32 flowid ${classId(minor)}`;
}

/** Removes all filters of one priority. */
export function removeFilterLine(priority: number): string {
  return `filter del dev ${DEVICE} parent ${ROOT} protocol ip prio ${priority}`;
}

/** The discipline that does what is asked for, and nothing else. */
export function disciplineOf(shaping: LinkShaping): string {
  if (shaping.type === 'rate') return tokenBucket(shaping.kbit);
  return `netem limit ${NETEM_LIMIT} ${netem(shaping)}`;
}

function tokenBucket(kbit: number): string {
  const bytesPerSecond = kbit * BYTES_PER_KBIT;
  const burst = Math.max(MIN_BURST_BYTES, Math.round(bytesPerSecond / 50));
  const held = Math.max(MIN_HELD_BYTES, Math.round(bytesPerSecond / 2));
  return `tbf rate ${kbit}kbit burst ${burst}b limit ${held}b`;
}

function netem(shaping: Exclude<LinkShaping, { type: 'rate' }>): string {
  switch (shaping.type) {
    case 'delay':
      return `delay ${delay(shaping)}`;
    case 'reorder':
      // `reorder` is the share that goes at once, past the packets that are held.
      return `delay ${micros(shaping.delayMs)} reorder ${percent(100 - shaping.percent)}`;
    case 'duplicate':
      return `duplicate ${percent(shaping.percent)}`;
    case 'corrupt':
      return `corrupt ${percent(shaping.percent)}`;
  }
}

/** netem spreads delays evenly to both sides of its value, but here `uniform` means up to `jitterMs` more. */
function delay({ delayMs, jitterMs, distribution }: LinkShaping & { type: 'delay' }): string {
  if (jitterMs === 0) return micros(delayMs);
  if (distribution === 'uniform')
    return `${micros(delayMs + jitterMs / 2)} ${micros(jitterMs / 2)}`;
  return `${micros(delayMs)} ${micros(jitterMs)} distribution ${distribution}`;
}

const micros = (ms: number): string => `${Math.round(ms * 1000)}us`;
const percent = (share: number): string => `${Number(share.toFixed(4))}%`;

/** What one discipline did. */
export interface QueueCount {
  readonly handle: string;
  /** Packets that were sent on or still wait. */
  readonly packets: number;
  readonly waiting: number;
  readonly dropped: number;
  /** netem: packets that were sent past those that wait. */
  readonly requeued: number;
  /** tbf: how often the next packet had to wait. */
  readonly throttled: number;
}

/** Reads `tc -s -j qdisc show`. Disciplines without a handle of their own are left out. */
export function queueCounts(json: string): QueueCount[] {
  const said = json.trim() === '' ? [] : (JSON.parse(json) as Partial<TcQdisc>[]);
  return said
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

/** The part of tc's JSON that is read. */
type TcQdisc = { readonly handle: string } & Readonly<
  Record<'packets' | 'drops' | 'overlimits' | 'requeues' | 'qlen', number>
>;
