/** Generates the faults of a minority, which never touch the other nodes or the links between those. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { TimedFault } from './fault-trial.case.ts';

export type Untimed = Omit<TimedFault, 'fromMs' | 'untilMs'>;

/** Creates a fault of `node` that concerns its links to `peers`. */
type NodeFault = (node: NodeName, peers: readonly NodeName[], random: Random) => Untimed;

const from = (node: NodeName, peers: readonly NodeName[]): Link[] => peers.map((p) => [node, p]);
const to = (node: NodeName, peers: readonly NodeName[]): Link[] => peers.map((p) => [p, node]);
const between = (node: NodeName, peers: readonly NodeName[]): Link[] => [
  ...from(node, peers),
  ...to(node, peers),
];

export function cut(links: readonly Link[]): Untimed {
  return { kind: 'partition', shape: 'links', links };
}

/** A member may have a round trip of 400 ms, so these one-way delays lie on both sides of its limit. */
const DELAYS_MS = [50, 100, 150, 170, 185, 200, 250, 400, 600, 2000];

/** The faults that affect a node as a whole, and so can never justify the eviction of another. */
export const SIMPLE_FAULTS = {
  dead: (node) => ({ kind: 'kill', shape: 'one', nodes: [node] }),
  paused: (node) => ({ kind: 'pause', shape: 'one', nodes: [node] }),
  isolated: (node, peers) => cut(between(node, peers)),
  deaf: (node, peers) => cut(to(node, peers)),
  mute: (node, peers) => cut(from(node, peers)),
  slow: (node, peers, random) => ({
    kind: 'link',
    shape: 'delay',
    links: between(node, peers),
    params: { delayMs: random.pick(DELAYS_MS), jitterMs: random.below(30) },
  }),
  slowDisk: (node, _, random) => ({
    kind: 'disk',
    shape: 'slow',
    nodes: [node],
    params: { delayMs: random.pick([100, 300, 2000]) },
  }),
} satisfies Record<string, NodeFault>;

export function crashLoop(node: NodeName, upMs: number): Untimed {
  return { ...SIMPLE_FAULTS.dead(node), upMs };
}

export const lossy: NodeFault = (node, peers, random) => ({
  kind: 'loss',
  shape: 'steady',
  links: between(node, peers),
  params: { percent: random.pick([5, 20, 50]) },
});

const losesMessages: NodeFault = (node, peers, random) => ({
  kind: 'messages',
  shape: 'lose',
  links: between(node, peers),
  params: { percent: random.pick([10, 30, 60]) },
});

const { isolated, deaf, mute, slow } = SIMPLE_FAULTS;
const LINK_FAULTS = [isolated, deaf, mute, slow, lossy, losesMessages];

/** Turns a fault on and off between two times, for periods that are drawn from `[low, high]` each. */
export function flap(
  fault: Untimed,
  [fromMs, untilMs]: readonly [number, number],
  periods: Record<'on' | 'off', readonly [number, number]>,
  random: Random,
): TimedFault[] {
  const faults: TimedFault[] = [];
  for (let ms = fromMs; ms < untilMs; ms += random.between(...periods.off)) {
    const endMs = Math.min(untilMs, ms + random.between(...periods.on));
    faults.push({ ...fault, fromMs: ms, untilMs: endMs });
    ms = endMs;
  }
  return faults;
}

const FLAPPING = [
  { on: [300, 900], off: [200, 2000] },
  { on: [300, 380], off: [60, 120] },
  { on: [50, 250], off: [30, 100] },
  { on: [1000, 3000], off: [300, 600] },
] as const;

export interface Minority {
  readonly nodes: readonly NodeName[];
  readonly faulty: readonly NodeName[];
  /** Whether to use only `SIMPLE_FAULTS`. */
  readonly isSimple: boolean;
  /** The time of the last change. The faults that start then last until `endMs`, and may flap. */
  readonly settledMs: number;
  readonly endMs: number;
}

export function drawMinorityFaults(minority: Minority, random: Random): TimedFault[] {
  return minority.faulty.flatMap((node) => {
    const starts: number[] = [];
    for (let ms = random.below(1500); ms < minority.settledMs; ms += random.between(200, 2500))
      starts.push(ms);
    starts.push(minority.settledMs);
    const lasting = minority.faulty.length === 1 && drawLasting(minority, random.split('lasting'));
    return starts.flatMap((ms, i) => {
      const untilMs = starts[i + 1] ?? minority.endMs;
      if (lasting && ms === minority.settledMs) return [{ ...lasting, fromMs: ms, untilMs }];
      return random.chance(1, 6) ? [] : drawPhase(minority, node, [ms, untilMs], random);
    });
  });
}

/** Often draws one of the faults with which a node stays a member, or keeps returning, because these cause no long outage. */
function drawLasting({ nodes, faulty }: Minority, random: Random): Untimed | undefined {
  const node = faulty[0] as NodeName;
  const peers = nodes.filter((other) => other !== node);
  const params = { delayMs: random.between(140, 185), jitterMs: 0 };
  const faults = [
    SIMPLE_FAULTS.slowDisk(node, peers, random),
    { ...slow(node, peers, random), params },
    crashLoop(node, random.pick([0, 80, 400])),
  ];
  return random.chance(1, 3) ? random.pick(faults) : undefined;
}

/**
 * Draws faults that the minority suffers together, as nodes in one rack do: it loses its links to the other nodes in one or two
 * steps, and then restarts. Independent faults rarely leave all copies of the data in the minority.
 */
export function drawCommonFaults({ nodes, faulty }: Minority, random: Random): TimedFault[] {
  const others = random.shuffle(nodes.filter((node) => !faulty.includes(node)));
  const faults: TimedFault[] = [];
  let ms = random.below(1000);
  const hold = (fault: Untimed, forMs: number): void => {
    faults.push({ ...fault, fromMs: ms, untilMs: ms + forMs });
    ms += forMs;
  };
  const first = random.between(1, others.length);
  for (const peers of [others.slice(0, first), others.slice(first)])
    if (peers.length > 0)
      hold(cut(faulty.flatMap((node) => between(node, peers))), random.between(1000, 1600));
  hold({ kind: 'kill', shape: 'one', nodes: faulty }, 500);
  return faults;
}

function drawPhase(
  { nodes, isSimple }: Minority,
  node: NodeName,
  [fromMs, untilMs]: readonly [number, number],
  random: Random,
): TimedFault[] {
  const peers = nodes.filter((other) => other !== node);
  const hold = (fault: Untimed): TimedFault[] =>
    !isSimple && random.chance(1, 4)
      ? flap(fault, [fromMs, untilMs], random.pick(FLAPPING), random)
      : [{ ...fault, fromMs, untilMs }];
  if (random.chance(1, 8))
    return [{ ...crashLoop(node, random.pick([0, 80, 400, 1000, 2200, 3200])), fromMs, untilMs }];
  const kind = isSimple ? 'node' : random.pick(['node', 'node', 'cut', 'cut', 'loss', 'links']);
  if (kind === 'node') return hold(random.pick(Object.values(SIMPLE_FAULTS))(node, peers, random));
  if (kind === 'loss') return hold(random.pick([lossy, losesMessages])(node, peers, random));
  const kinds = kind === 'cut' ? [isolated] : LINK_FAULTS;
  // A node that keeps half of its links may stay in the view at the expense of a healthy one.
  const count = random.between(1, kind === 'cut' ? peers.length / 2 : peers.length);
  return random
    .shuffle(peers)
    .slice(0, count)
    .flatMap((peer) => hold(random.pick(kinds)(node, [peer], random)));
}
