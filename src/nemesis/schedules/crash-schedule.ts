/**
 * Draws the disk operations of a run: sequences of up to three crashes of one node, each before one of its disk operations.
 * The first interrupts the running node, and each later one its recovery from the previous crash.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { REJOIN_NS } from '../constraints.ts';
import { ANY_SYNC, type DiskTrigger } from '../disk-operations.ts';
import type { Fault, FaultKind } from '../fault.ts';
import { ON_SCHEDULE } from '../timing.ts';
import { listDataNodes } from '../groups.ts';
import { allowsShape, type FaultChoice } from '../nemesis.ts';
import { type EpisodeOptions, WAIT_FAILOVERS } from './episode-options.ts';

interface Crash {
  readonly kind: FaultKind;
  readonly at: DiskTrigger;
}

const DEFAULT_CHAINS = 6;
/** The nodes run alone for this long, which shows how frequent their operations are. */
const OPENING_NS = 1e9;
const GAP_NS = 200e6;
const STALLS_MS = [0, 20, 200];
/** Clients and peers need time to learn of the unsynced data before a power loss discards it. */
const EXPOSURE_MS = 400;

/**
 * A kill before a sync leaves data in the page cache, which the recovery reads as if it were durable. The next sync of
 * that file is the last moment at which a power loss can discard it.
 */
const UNSYNCED_RECOVERY: readonly Crash[] = [
  { kind: 'kill', at: { step: ANY_SYNC } },
  { kind: 'power', at: { step: ANY_SYNC, sameFile: true, stallMs: EXPOSURE_MS } },
];

/**
 * Returns the faults in time order. `choices` must be kills and power losses. Without a duration, the schedule has a
 * fixed number of sequences, because their waits take an unknown time.
 */
export function buildCrashSchedule(
  random: Random,
  choices: readonly FaultChoice[],
  durationNs: number | undefined,
  options: EpisodeOptions,
): Fault[] {
  const { intervalNs, failoverNs, durable } = options;
  const gapNs = (intervalNs ?? GAP_NS) + (durable ? 0 : REJOIN_NS);
  const faults: Fault[] = [];
  let atNs = Math.min(OPENING_NS, (durationNs ?? Infinity) / 4);
  for (let chain = 0; durationNs ? atNs < durationNs : chain < DEFAULT_CHAINS; chain++) {
    for (const [i, fault] of drawCrashSequence(random, choices, options).entries()) {
      const recovery = i === 0 && { recoveryNs: WAIT_FAILOVERS * failoverNs };
      faults.push({ ...fault, atNs, due: { type: 'after', sequence: 1, ...recovery } });
      atNs += fault.forNs;
    }
    atNs += gapNs;
  }
  return faults;
}

export function drawCrashSequence(
  random: Random,
  choices: readonly FaultChoice[],
  options: EpisodeOptions,
): Fault[] {
  const { services, nodes } = options;
  const candidates = services === undefined ? nodes : listDataNodes(services);
  const node = random.pick(candidates);
  const group = services?.groups.find((each) => each.includes(node)) ?? nodes;
  const peers = group.filter((each) => each !== node && candidates.includes(each));
  return drawCrashes(random, choices).map(({ kind, at }, i) => {
    const crash = { kind, at: i === 0 ? at : ({ ...at, inRecovery: true } as const) };
    return drawFault(random, crash, choices, [node, ...peers], options);
  });
}

function drawCrashes(random: Random, choices: readonly FaultChoice[]): Crash[] {
  const drawAny = (length: number): Crash[] =>
    Array.from({ length }, () => ({ kind: random.pick(choices).kind, at: {} }));
  return choices.length > 1 && random.chance(1, 2)
    ? [...drawAny(random.below(2)), ...UNSYNCED_RECOVERY]
    : drawAny(random.between(1, 3));
}

/** The first of `nodes` performs the operation. */
function drawFault(
  random: Random,
  { kind, at }: Crash,
  choices: readonly FaultChoice[],
  nodes: readonly NodeName[],
  { failoverNs, durable }: EpisodeOptions,
): Fault {
  // Replicas hide the loss of one node's data unless they crash too.
  const affectsAll =
    allowsShape(choices, { kind, shape: 'all' }) &&
    (nodes.length === 1 ||
      !allowsShape(choices, { kind, shape: 'one' }) ||
      (kind === 'power' && at.step === undefined && random.chance(1, 4)));
  const isTorn = kind === 'power' && !at.sameFile && random.chance(1, 2);
  return {
    ...ON_SCHEDULE,
    id: 0,
    kind,
    shape: affectsAll ? 'all' : 'one',
    atNs: 0,
    forNs: Math.round((failoverNs * random.between(2, 10)) / 100),
    nodes: affectsAll ? nodes : nodes.slice(0, 1),
    links: [],
    params: { ...(isTorn && { torn: 1, seed: random.next() }), ...(!durable && { survivors: 1 }) },
    waits: [{ type: 'disk-operation', at: { stallMs: random.pick(STALLS_MS), ...at } }],
  };
}
