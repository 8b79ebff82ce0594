/**
 * The init process of a three-node test network. It applies each kind of link shaping, measures it with datagrams,
 * removes it, and prints the results as one JSON line.
 *
 * Datagrams go from n1 to n2 (the shaped link), to n2's proxy address (the same link through the hub) and to n3 (which
 * must be unaffected). All processes share one monotonic clock.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LinkShaping } from './shaping.ts';
import { NETNS } from './addresses.ts';
import { Listener, type Arrival, type Burst } from './shaping-agent.case.ts';
import { createNetwork, insideNode } from './create-network.ts';
import { netnsSite } from './site.ts';
import { prepareMounts } from './unshare.ts';
import { NodePackets } from './node-packets.ts';
import { runTool } from './tool.ts';

/** The result of a burst at one receiver. */
export interface Reception {
  readonly sent: number;
  /** The received datagrams, in order of arrival. */
  readonly arrivals: readonly Arrival[];
}
export type Target = 'n2' | 'hub' | 'n3';
export type Receptions = Readonly<Record<Target, Reception>>;

/** The results while a fault was active, and its counters when it was healed. */
export interface Measurement {
  readonly heard: Receptions;
  readonly counters: Readonly<Record<string, number>>;
}

export interface PairMeasurement {
  /** The names of the shapings in the order of their injection, and their counters. */
  readonly names: readonly string[];
  readonly counters: readonly Measurement['counters'][];
  readonly received: Reception;
}

export interface LabReport {
  readonly can: Readonly<Record<LinkShaping['type'], true | string>>;
  /** The baseline without faults. */
  readonly before: Receptions;
  readonly measured: Readonly<Record<string, Measurement>>;
  /** The results with two delays, while the first is healed with datagrams in flight, and afterwards. */
  readonly together?: {
    readonly both: Receptions;
    readonly during: Receptions;
    readonly second: Receptions;
  };
  /** The results on n1 → n2 with two faults, for every pair of them in both orders. */
  readonly pairs?: readonly PairMeasurement[];
  /** The error for a fault that conflicts with another, and the other fault's results afterwards. */
  readonly refused?: { readonly said: string; readonly other: Receptions };
  readonly after: Receptions;
  /** The qdiscs and iptables rules that remain on n1 after everything is healed. */
  readonly left: { readonly queues: string; readonly rules: string };
}

const NODES = ['n1', 'n2', 'n3'];

/** The shapings to measure, by name. */
export const SHAPINGS: Readonly<Record<string, LinkShaping>> = {
  delay: { type: 'delay', delayMs: 80, jitterMs: 0, distribution: 'uniform' },
  uniform: { type: 'delay', delayMs: 80, jitterMs: 80, distribution: 'uniform' },
  normal: { type: 'delay', delayMs: 150, jitterMs: 30, distribution: 'normal' },
  pareto: { type: 'delay', delayMs: 100, jitterMs: 60, distribution: 'pareto' },
  reorder: { type: 'reorder', percent: 30, delayMs: 60 },
  duplicate: { type: 'duplicate', percent: 50 },
  corrupt: { type: 'corrupt', percent: 40 },
  rate: { type: 'rate', kbit: 80 },
};

const SMALL: Burst = { count: 80, gapMs: 2, bytes: 100 };
/** A burst of 160 kbit to n2 only. It takes two seconds at 80 kbit/s, less the bucket's initial burst. */
const BIG: Burst = { count: 20, gapMs: 0, bytes: 1000 };
/** A burst to n2 only, with enough datagrams to measure the share that the second of two faults affects. */
const PAIRED: Burst = { count: 100, gapMs: 2, bytes: 20 };
/** This burst lasts long enough to run tc while it is in flight. */
const LONG: Burst = { count: 150, gapMs: 10, bytes: 100 };

class Lab {
  readonly packets: NodePackets;
  readonly #sender: ChildProcess;
  readonly #receivers: Readonly<Record<'n2' | 'n3', ChildProcess>>;
  readonly #hub: Listener;

  constructor(
    packets: NodePackets,
    sender: ChildProcess,
    receivers: Readonly<Record<'n2' | 'n3', ChildProcess>>,
    hub: Listener,
  ) {
    this.packets = packets;
    this.#sender = sender;
    this.#receivers = receivers;
    this.#hub = hub;
  }

  /** Sends a burst to every target, or only to n2, and waits until no more datagrams arrive. */
  async hear(
    burst: Burst,
    meanwhile: () => Promise<unknown> = async () => {},
  ): Promise<Receptions> {
    const targets = burst === BIG || burst === PAIRED ? ['n2'] : ['n2', 'hub', 'n3'];
    const addresses = targets.map((target) =>
      target === 'hub' ? NETNS.proxy('n2') : NETNS.node(target),
    );
    const sent = send(this.#sender, { type: 'send', to: addresses, burst });
    await Promise.all([sent, meanwhile()]);
    await this.#quiet();
    const [n2, n3] = await Promise.all([
      send<Arrival[]>(this.#receivers.n2, { type: 'take' }),
      send<Arrival[]>(this.#receivers.n3, { type: 'take' }),
    ]);
    const received = (arrivals: readonly Arrival[]): Reception => ({ sent: burst.count, arrivals });
    return { n2: received(n2), n3: received(n3), hub: received(this.#hub.take()) };
  }

  /** Waits until no receiver has received anything for a while. */
  async #quiet(): Promise<void> {
    let last = -1;
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
      const counts = await Promise.all([
        send<number>(this.#receivers.n2, { type: 'count' }),
        send<number>(this.#receivers.n3, { type: 'count' }),
      ]);
      const now = counts.reduce((sum, count) => sum + count, this.#hub.count);
      if (now === last) return;
      last = now;
    }
  }

  /** Applies a shaping to n1 → n2, sends a burst and removes the shaping. */
  async measure(id: number, shaping: LinkShaping): Promise<Measurement> {
    await this.packets.apply(id, [['n1', 'n2']], shaping);
    const received = await this.hear(shaping.type === 'rate' ? BIG : SMALL);
    return { heard: received, counters: await this.packets.undo(id) };
  }
}

/** This exceeds every configured delay. */
const QUIET_MS = 350;

async function lab(names: readonly string[]): Promise<LabReport> {
  await prepareMounts([]);
  await createNetwork(NODES);
  const packets = new NodePackets(netnsSite('iptables'));
  const [n1, n2, n3] = await Promise.all(NODES.map((node) => startAgent(node)));
  const hub = await Listener.open(NETNS.proxy('n2'));
  const receivers = { n2: n2 as ChildProcess, n3: n3 as ChildProcess };
  const it = new Lab(packets, n1 as ChildProcess, receivers, hub);
  // The first datagrams are delayed by ARP resolution.
  await it.hear({ count: 3, gapMs: 20, bytes: 100 });
  const before = await it.hear(SMALL);
  const measured: Record<string, Measurement> = {};
  for (const [at, name] of names.entries())
    measured[name] = await it.measure(at + 1, SHAPINGS[name] as LinkShaping);
  const netem = names.includes('delay')
    ? { together: await together(it), pairs: await pairs(it), refused: await refused(it) }
    : {};
  const after = await it.hear(SMALL);
  const can = await Promise.all(
    (['delay', 'rate', 'reorder', 'duplicate', 'corrupt'] as const).map(
      async (shape) => [shape, await packets.can(shape, 'n1')] as const,
    ),
  );
  return {
    can: Object.fromEntries(can) as LabReport['can'],
    before,
    measured,
    ...netem,
    after,
    left: {
      queues: await runTool([...insideNode('n1'), 'tc', 'qdisc', 'show', 'dev', 'eth0']),
      rules: await runTool([...insideNode('n1'), 'iptables-save']),
    },
  };
}

async function together(lab: Lab): Promise<NonNullable<LabReport['together']>> {
  const { packets } = lab;
  const delay = (delayMs: number): LinkShaping => ({
    type: 'delay',
    delayMs,
    jitterMs: 0,
    distribution: 'uniform',
  });
  await packets.apply(101, [['n1', 'n2']], delay(150));
  await packets.apply(102, [['n1', 'n2']], delay(60));
  const both = await lab.hear(SMALL);
  const during = await lab.hear(LONG, () => packets.undo(101));
  const second = await lab.hear(SMALL);
  await packets.undo(102);
  return { both, during, second };
}

async function pairs(lab: Lab): Promise<PairMeasurement[]> {
  const shapes = ['delay', 'reorder', 'duplicate', 'corrupt', 'rate'];
  const measured: PairMeasurement[] = [];
  for (const names of shapes.flatMap((first) => shapes.map((second) => [first, second]))) {
    for (const [i, name] of names.entries())
      await lab.packets.apply(201 + i, [['n1', 'n2']], SHAPINGS[name] as LinkShaping);
    const { n2: received } = await lab.hear(PAIRED);
    const counters = [await lab.packets.undo(201), await lab.packets.undo(202)];
    measured.push({ names, counters, received });
  }
  return measured;
}

/** Since 2025, kernels reject a duplicating netem next to another netem on the same node. */
async function refused(lab: Lab): Promise<NonNullable<LabReport['refused']>> {
  const { packets } = lab;
  await packets.apply(103, [['n1', 'n2']], SHAPINGS['delay'] as LinkShaping);
  const duplicate = SHAPINGS['duplicate'] as LinkShaping;
  const output = await packets.apply(104, [['n1', 'n3']], duplicate).then(
    () => '',
    (error: Error) => error.message,
  );
  if (output === '') await packets.undo(104);
  const other = await lab.hear(SMALL);
  await packets.undo(103);
  return { said: output, other };
}

function startAgent(node: string): Promise<ChildProcess> {
  const entry = fileURLToPath(
    new URL(`./shaping-agent.case${extname(import.meta.url)}`, import.meta.url),
  );
  const [execPath, ...execArgv] = [...insideNode(node), process.execPath];
  const child = fork(entry, [NETNS.node(node)], {
    execPath: execPath as string,
    execArgv,
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  return new Promise((resolve) => child.once('message', () => resolve(child)));
}

let requests = 0;
function send<T>(agent: ChildProcess, order: object): Promise<T> {
  const number = ++requests;
  return new Promise((resolve) => {
    const hear = (output: { number: number; answer: T }): void => {
      if (output.number !== number) return;
      agent.off('message', hear);
      resolve(output.answer);
    };
    agent.on('message', hear);
    agent.send({ number, ...order });
  });
}

if (import.meta.main) {
  process.stdout.write(`${JSON.stringify(await lab(process.argv.slice(2)))}\n`);
  process.exit(0);
}
