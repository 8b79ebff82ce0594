/** Measures one protocol under one load in the simulator, with a core for each node. */
import { Histogram } from '../../base/histogram.ts';
import type { NodeId, Op } from '../../base/operation.ts';
import { random, type Random } from '../../base/random.ts';
import type { Core, CpuCosts } from '../../kv/sim/core.ts';
import { Driver } from '../../kv/sim/driver.ts';
import { Network } from '../../kv/sim/network.ts';
import { NO_DEADLINE } from '../../kv/sim/step.ts';
import { World } from '../../kv/sim/world.ts';
import { scaledTiming, selectPaperStorage } from '../../kv/protocols/protocol.ts';
import { zipf } from '../../runner/clients/zipf.ts';
import { resolveProtocolMode } from '../subject.ts';
import { mergeHistograms } from '../turn.ts';
import type { SimulatedLatency, SimulatedRow } from './results.ts';

export interface CostModel extends CpuCosts {
  /** The one-way latency of a link, in µs. */
  readonly linkUs: number;
}

export interface SimulatedLoad extends Pick<
  SimulatedRow,
  'store' | 'nodes' | 'writes' | 'chosen' | 'inFlight'
> {
  /** The total rate that the clients offer, in requests per second. By default, each response triggers a request. */
  readonly rate?: number;
}

export type Measurement = Pick<SimulatedRow, 'perSecond' | 'latency' | 'busiestMessages'>;

/** The number of keys in the paper. */
const KEYS = 1_000_000;
/** The virtual time in µs after which every protocol has a leader or its leases. */
const READY_US = 1_000_000;
/** The length of a run is counted in steps, so that every load takes about the same real time. */
const WARM_UP_STEPS = 15_000;
const MEASURED_STEPS = 110_000;

/** Returns the same result for the same arguments. Throws if a request fails. */
export function simulateLoad(load: SimulatedLoad, costs: CostModel, seed: number): Measurement {
  const driver = startCluster(load, costs, seed);
  const clients = new Clients(driver, load, random(seed).split('clients'));
  runSteps(driver, WARM_UP_STEPS);
  const startUs = driver.world.atUs;
  const { read, write } = (clients.latencyNs = newHistograms());
  for (const core of driver.cores) core.messages = 0;
  runSteps(driver, MEASURED_STEPS);
  const all = mergeHistograms([read, write]);
  return {
    perSecond: Math.round((all.count * 1e6) / (driver.world.atUs - startUs)),
    latency: {
      all: summarize(all),
      ...(read.count > 0 && { read: summarize(read) }),
      ...(write.count > 0 && { write: summarize(write) }),
    },
    busiestMessages: Math.max(...driver.cores.map(({ messages }) => messages)) / all.count,
  };
}

function startCluster({ store, nodes }: SimulatedLoad, costs: CostModel, seed: number): Driver {
  const { protocol, mode } = resolveProtocolMode(store);
  const timing = scaledTiming(protocol);
  const wire = { keyPrefix: 'k', elementBytes: 0, valueBytes: 0 };
  const options = selectPaperStorage(protocol);
  const config = { nodes, timing, options, mode: mode.name, bugs: [], seed, keys: [], wire };
  const world = new World(protocol, config, { checkEvery: 0, history: false });
  const link = {
    minUs: costs.linkUs,
    spanUs: 0,
    slow: [0, 1],
    slowFactor: 1,
    ordered: true,
  } as const;
  // As in the paper and in the measured figures, no protocol waits for a disk.
  const driver = new Driver(world, new Network(nodes, link, random(seed)), () => 0, costs);
  driver.run(READY_US, () => false);
  return driver;
}

function runSteps(driver: Driver, steps: number): void {
  const { world } = driver;
  const lastStep = world.stepId + steps;
  driver.run(Infinity, () => world.stepId >= lastStep);
  if (world.failure !== undefined)
    throw new Error(`The simulation failed: ${world.failure.message}`);
}

function newHistograms(): Record<'read' | 'write', Histogram> {
  return { read: new Histogram(), write: new Histogram() };
}

function summarize(ns: Histogram): SimulatedLatency {
  return { p50Us: ns.percentile(50) / 1000, p99Us: ns.percentile(99) / 1000 };
}

/** The clients run on their nodes, as in the paper, so a latency includes no network time of their own. */
class Clients {
  latencyNs = newHistograms();
  readonly #driver: Driver;
  readonly #load: SimulatedLoad;
  readonly #random: Random;
  readonly #drawKey: (random: Random) => number;
  readonly #onResponse = new Map<number, () => void>();

  constructor(driver: Driver, load: SimulatedLoad, rng: Random) {
    this.#driver = driver;
    this.#load = load;
    this.#random = rng;
    this.#drawKey = load.chosen === 'uniform' ? () => rng.below(KEYS) : zipf(KEYS, load.chosen);
    driver.responded = (id, outcome) => {
      if (outcome.type !== 'ok') throw new Error(`A request failed: ${outcome.error}`);
      this.#onResponse.get(id)?.();
      this.#onResponse.delete(id);
    };
    for (let client = 0; client < load.nodes * load.inFlight; client++)
      this.#schedule(client, driver.world.atUs);
  }

  /** With a rate, each client follows a Poisson process, but still waits for its previous response. */
  #schedule(client: number, previousDueUs: number): void {
    const { nodes, inFlight, rate = Infinity } = this.#load;
    const node = client % nodes;
    const meanUs = (1e6 * nodes * inFlight) / rate;
    const dueUs = previousDueUs - meanUs * Math.log(1 - this.#random.next() / 2 ** 32);
    const startUs = Math.max(dueUs, this.#getCore(node).nowUs);
    this.#driver.at(startUs, () => this.#invoke(client, node, () => this.#schedule(client, dueUs)));
  }

  #invoke(client: number, node: NodeId, done: () => void): void {
    const { world } = this.#driver;
    const core = this.#getCore(node);
    const startUs = world.atUs;
    const f = this.#random.chance(this.#load.writes, 100) ? 'write' : 'read';
    const op: Op = { f, key: this.#drawKey(this.#random), value: f === 'write' ? client : null };
    core.submitRequest(() => {
      // A local read completes within its step, whose number is the request's id.
      this.#onResponse.set(world.stepId + 1, () => {
        this.latencyNs[f].add(Math.round((core.nowUs - startUs) * 1000));
        done();
      });
      world.request(node, client, op, NO_DEADLINE);
    });
  }

  #getCore(node: NodeId): Core {
    return this.#driver.cores[node] as Core;
  }
}
