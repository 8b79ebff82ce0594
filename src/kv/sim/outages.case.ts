/** Measures the outage that one lasting fault causes. */
import type { NodeName } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { FaultTrial, type TimedFault } from './fault-trial.case.ts';
import { SIMPLE_FAULTS, type Untimed, cut, flap, lossy } from './minority-faults.case.ts';

const HOLD_MS = 8000;
/** The pauses of the clients, which limit the resolution of an outage. */
const THINK_MS = 60;

interface Scene {
  readonly node: NodeName;
  /** The other nodes, in random order. */
  readonly peers: readonly NodeName[];
  readonly fromMs: number;
  readonly rng: Random;
}

const hold =
  (create: (node: NodeName, peers: readonly NodeName[], rng: Random) => Untimed) =>
  ({ node, peers, fromMs, rng }: Scene): TimedFault[] => [{ ...create(node, peers, rng), fromMs }];

/** Cuts a random set of one-way or two-way links, but none within one majority. */
function cutAnyLinks(node: NodeName, peers: readonly NodeName[], rng: Random): Untimed {
  const minority = [node, ...peers.slice(0, (peers.length >> 1) - 1)];
  const links = minority.flatMap((a) =>
    [node, ...peers]
      .filter((b) => b !== a && rng.chance(1, 2))
      .flatMap((b) =>
        rng.pick([
          [[a, b]],
          [[b, a]],
          [
            [a, b],
            [b, a],
          ],
        ] as const),
      ),
  );
  return links.length > 0 ? cut(links) : cutAnyLinks(node, peers, rng);
}

export const STATIC_FAULTS = {
  dead: hold(SIMPLE_FAULTS.dead),
  paused: hold(SIMPLE_FAULTS.paused),
  isolated: hold(SIMPLE_FAULTS.isolated),
  deaf: hold(SIMPLE_FAULTS.deaf),
  'one-peer': hold((node, peers) => SIMPLE_FAULTS.isolated(node, peers.slice(1))),
  links: hold(cutAnyLinks),
  flapping: ({ node, peers, fromMs, rng }: Scene): TimedFault[] =>
    flap(
      SIMPLE_FAULTS.isolated(node, peers),
      [fromMs, fromMs + 2 * HOLD_MS],
      { on: [300, 900], off: [200, 2000] },
      rng,
    ),
  lossy: hold((...args) => ({ ...lossy(...args), params: { percent: 20 } })),
  slow: hold((...args) => ({
    ...SIMPLE_FAULTS.slow(...args),
    params: { delayMs: 600, jitterMs: 0 },
  })),
};

/** The seed determines the size of the cluster, the faulty node and the moment of the fault. */
export async function measureOutage(
  protocol: Protocol,
  fault: keyof typeof STATIC_FAULTS,
  seed: number,
): Promise<{
  trial: FaultTrial;
  outageMs: number;
  stallMs: number;
  violation: string | undefined;
}> {
  const rng = random(seed).split('outage');
  const trial = new FaultTrial({ protocol, size: seed % 2 === 0 ? 5 : 3, seed, thinkMs: THINK_MS });
  const node = seed % 4 < 2 ? trial.findLeader() : rng.pick(trial.nodes);
  const peers = rng.shuffle(trial.nodes.filter((other) => other !== node));
  const fromMs = rng.below(2000);
  await trial.run(STATIC_FAULTS[fault]({ node, peers, fromMs, rng }), fromMs + HOLD_MS);
  const outageMs = trial.measureOutageMs(fromMs, fromMs + HOLD_MS);
  const stallMs = trial.measureStallMs(fromMs, fromMs + HOLD_MS);
  return { trial, outageMs, stallMs, violation: trial.failure ?? trial.findAnomaly() };
}
