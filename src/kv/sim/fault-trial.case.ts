/** Runs a simulated cluster under a steady load and a list of timed faults, and measures how it serves. */
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName, Op, Outcome } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { checkHistory } from '../../checkers/check.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { MachineStatus } from '../protocols/status.ts';
import { AvailabilityProbe, type ProbeOptions } from './availability-probe.case.ts';
import { drawConditions } from './conditions.ts';
import { type Layout, type MemberChange, applyChanges } from './member-changes.case.ts';
import { acceptProbes, answerProbes } from './probed-disks.case.ts';
import { SimSystem } from './sim-system.ts';

/** The clients keep updating this many keys. Each of the higher keys is written only once. */
const HOT_KEYS = 3;
const CLIENT_TIMEOUT_MS = 1500;
/** The interval at which the trial looks for evictions, and at which a client tries again. */
const POLL_MS = 20;
/** The time for which a changed cluster runs before the faults begin. */
const SETTLE_MS = 2000;
/** The time after which a supervisor restarts a node in a crash loop. */
const RESTART_MS = 100;

/** A fault whose times count from the moment when all nodes serve. Without `untilMs`, it never heals. */
export interface TimedFault extends Pick<Injection, 'kind' | 'shape'> {
  readonly nodes?: Injection['nodes'];
  readonly links?: Injection['links'];
  readonly params?: Injection['params'];
  readonly fromMs: number;
  readonly untilMs?: number;
  /** Turns a kill into a crash loop: the node restarts at once, and dies this long after it has entered a view. */
  readonly upMs?: number;
}

export interface TrialOptions {
  readonly protocol: Protocol;
  readonly size: number;
  readonly seed: number;
  readonly bugs?: readonly string[];
  readonly options?: Readonly<Record<string, boolean | number>>;
  /** The number of steps between invariant checks. By default, there are none. */
  readonly invariants?: number;
  /** The longest pause of a client between two operations. */
  readonly thinkMs?: number;
  /** Whether further clients keep writing and deleting keys that the history omits. */
  readonly churns?: boolean;
  /** The membership changes before the load starts. */
  readonly changes?: readonly MemberChange[];
}

export class FaultTrial {
  readonly layout: Layout;
  readonly availability = new AvailabilityProbe();
  /** The members after the changes. */
  readonly nodes: readonly NodeName[];
  /** The nodes that discarded their data and started a new incarnation without a crash. */
  readonly evicted = new Set<NodeName>();
  /** The first invariant violation, crash or livelock. */
  failure: string | undefined;
  readonly #system: SimSystem;
  readonly #options: TrialOptions;
  readonly #events: HistoryEvent[] = [];
  #startUs: number;
  #faults = 0;
  #clients = 0;
  #values = HOT_KEYS;
  #isLoaded = true;

  constructor(options: TrialOptions) {
    const { protocol, size, seed, bugs = [], invariants = 0 } = options;
    this.#options = options;
    this.layout = applyChanges(size, options.changes ?? []);
    this.nodes = this.layout.members;
    const drawn = drawConditions(random(seed), size);
    this.#system = new SimSystem({
      protocol: acceptProbes(protocol),
      nodes: this.layout.initial,
      seed,
      // The slowest links that a run may draw stall for longer than the suspicion timeout, so they are not healthy.
      conditions: { ...drawn, link: { ...drawn.link, slowFactor: 2 } },
      options: {
        ...('batchBytes' in protocol.options && { batchBytes: 2048 }),
        ...(protocol.healthyDiskCommand !== undefined && { probesDisk: true }),
        ...options.options,
      },
      bugs,
      timeScale: 1,
      clientTimeoutMs: CLIENT_TIMEOUT_MS,
      encoding: { elementBytes: 0, valueBytes: 0 },
      invariants,
      record: false,
    });
    this.#system.onEvent((event) => {
      if (event.type === 'broken') this.failure ??= `${event.name}: ${event.text}`;
    });
    if (!this.#system.ready()) this.failure = 'the cluster did not start';
    this.#startUs = this.#system.world.atUs;
  }

  get nowMs(): number {
    return (this.#system.world.atUs - this.#startUs) / 1000;
  }

  /** The logs of all nodes, in the order of time. */
  get log(): string {
    return this.#system.allNodes
      .flatMap((node) => this.#system.getLog(node).map((line) => line.replace(' ', ` ${node} `)))
      .toSorted((a, b) => Number.parseFloat(a) - Number.parseFloat(b))
      .join('\n');
  }

  /** Returns the node that n1 takes for the leader, or n1 itself if the protocol has none. */
  findLeader(): NodeName {
    return nodeName(this.readStatus('n1')?.leader ?? 0);
  }

  /** Returns undefined for a node that is down. */
  readStatus(node: NodeName): MachineStatus | undefined {
    const { world } = this.#system;
    const host = world.hosts[nodeId(node) as NodeId];
    return host?.up ? world.protocol.machine.status(host.state, world.nowUs(host.id)) : undefined;
  }

  /** Runs until `endMs`, and then reads every key that has an acknowledged write. The faults stay in force. */
  async run(faults: readonly TimedFault[], endMs: number, probe?: ProbeOptions): Promise<void> {
    this.#change(this.#options.changes ?? [], () => {
      this.#startUs = this.#system.world.atUs;
      this.#startLoad();
      const clock = { nowMs: () => this.nowMs, at: this.#at.bind(this) };
      const times = { untilMs: endMs, periodMs: CLIENT_TIMEOUT_MS + 100 };
      if (probe !== undefined) this.availability.start(this.#system, clock, { ...probe, ...times });
      answerProbes(this.#system, (node) => findDiskDelayMs(faults, node, this.nowMs));
      for (const fault of faults)
        if (fault.upMs === undefined) this.#schedule(fault);
        else this.#at(fault.fromMs, () => this.#loopCrashes(fault));
      this.#at(endMs, () => {
        this.#isLoaded = false;
        this.#readBack(this.#findLastServer());
      });
    });
    await this.#system.run();
  }

  /** Counts the sweeps since a time, as far as the logs reach back. */
  countSweeps(fromMs: number): number {
    const lines = [...this.log.matchAll(/^(\S+) \S+ view (\d+) .*freed the deleted keys$/gm)];
    const recent = lines.filter(([, s]) => 1e6 * Number(s) >= this.#startUs + 1000 * fromMs);
    return new Set(recent.map(([, , epoch]) => epoch)).size;
  }

  /**
   * Returns the outage of the majority that served best between two times. That is the longest time in which one of its
   * nodes completed no update of one of the keys.
   */
  measureOutageMs(fromMs: number, untilMs: number): number {
    const outages = this.nodes.map((node) => this.measureStallMs(fromMs, untilMs, [node]));
    return outages.toSorted((a, b) => a - b)[this.nodes.length >> 1] as number;
  }

  /** Returns the longest time in which none of the nodes completed an update of one of the keys. */
  measureStallMs(fromMs: number, untilMs: number, nodes = this.nodes): number {
    const lastMs = Array.from({ length: HOT_KEYS }, () => fromMs);
    let longestMs = 0;
    for (const event of this.#events) {
      const key = event.key as number;
      const ms = event.time / 1e6;
      if (!nodes.includes(event.node as NodeName) || !isUpdate(event) || key >= HOT_KEYS) continue;
      if (ms < fromMs || ms > untilMs) continue;
      longestMs = Math.max(longestMs, ms - (lastMs[key] as number));
      lastMs[key] = ms;
    }
    return Math.max(longestMs, untilMs - Math.min(...lastMs));
  }

  /** Describes an acknowledged write that could not be read at the end, or any other violation of linearizability. */
  findAnomaly(): string | undefined {
    const reads = this.#events.filter(({ type, final }) => type === 'ok' && final === true);
    const present = new Set(reads.filter(({ value }) => value !== null).map(({ key }) => key));
    const lost = this.#listWrittenKeys().find((key) => !present.has(key));
    if (lost !== undefined) return `the acknowledged write of key ${lost} could not be read`;
    const request = { checkers: ['linearizable'], model: 'register', limits: { steps: 50_000 } };
    const verdict = checkHistory(
      { header: { hermes: 1 }, nemesis: [], events: this.#events },
      request,
    );
    return verdict.valid === false ? verdict.anomalies[0]?.why : undefined;
  }

  #at(ms: number, callback: () => void): void {
    this.#system.at((this.#startUs + ms * 1000) * 1000, callback);
  }

  #change([change, ...rest]: readonly MemberChange[], done: () => void): void {
    if (change === undefined) return done();
    const { shape } = change;
    const nodes = shape === 'join' ? [] : [change.node];
    const fault = { id: ++this.#faults, nodes, links: [], params: {}, atNs: 0, forNs: 0 };
    this.#system.inject({ ...fault, kind: 'member', shape }, ({ counters }) => {
      if (!['joined', 'left', 'replaced'].some((name) => counters[name] === 1))
        this.failure ??= `member:${shape} did not take effect`;
      if (shape === 'leave' && change.stops) this.#system.crash(change.node);
      this.#at(this.nowMs + SETTLE_MS, () => this.#change(rest, done));
    });
  }

  #startLoad(): void {
    for (const node of this.nodes)
      for (let key = 0; key < HOT_KEYS; key++) this.#startClient(node, key);
    if (this.#options.churns) this.nodes.forEach((node, id) => this.#churn(node, 1_000_000 + id));
    this.#watchIncarnations();
  }

  #loopCrashes(fault: TimedFault, killedIncarnation?: number): void {
    const { upMs = 0, untilMs = Infinity, nodes: [node] = [] } = fault;
    const killMs = this.nowMs + upMs;
    if (killMs >= untilMs) return;
    const status = this.readStatus(node as NodeName);
    const isInView =
      status?.incarnation !== killedIncarnation &&
      (status?.state === 'serving' || status?.state === 'joining');
    if (!isInView)
      return this.#at(this.nowMs + 5, () => this.#loopCrashes(fault, killedIncarnation));
    this.#schedule({ ...fault, fromMs: killMs, untilMs: killMs + RESTART_MS });
    this.#at(killMs + RESTART_MS, () => this.#loopCrashes(fault, status.incarnation));
  }

  #schedule({ fromMs, untilMs, nodes = [], links = [], params, ...rest }: TimedFault): void {
    const id = ++this.#faults;
    const fault = { ...rest, id, nodes, links, params: { seed: id, ...params }, atNs: 0, forNs: 0 };
    this.#at(fromMs, () => this.#system.inject(fault, ({ error }) => (this.failure ??= error)));
    if (untilMs !== undefined) this.#at(untilMs, () => this.#system.undo(id, () => {}));
  }

  #watchIncarnations(): void {
    const { world } = this.#system;
    const known = world.hosts.map(({ incarnation }) => incarnation);
    const poll = (): void => {
      for (const { id, incarnation } of world.hosts) {
        if (incarnation === known[id]) continue;
        if (!world.crashed.some((ref) => ref.id === id && ref.inc === known[id]))
          this.evicted.add(nodeName(id));
        known[id] = incarnation;
      }
      this.#at(this.nowMs + POLL_MS, poll);
    };
    poll();
  }

  #startClient(node: NodeName, key: number): void {
    const { protocol, seed, thinkMs = 200 } = this.#options;
    const rng = random(seed).split(`client ${node} ${key}`);
    const updates = protocol.operations.includes('getset') ? ['write', 'getset'] : ['write'];
    const submit = this.#connect(node);
    const draw = (): Op => {
      const value = ++this.#values;
      if (rng.chance(1, 8)) return { f: 'write', key: value, value };
      if (rng.chance(1, 5)) return { f: 'read', key, value: null };
      return { f: rng.pick(updates), key, value };
    };
    // Every pause is followed by an update of the key, so that the pauses bound the error of a measured outage.
    const next = (): void => {
      if (!this.#isLoaded) return;
      const op = draw();
      const pauses = op.key === key && op.f !== 'read';
      submit(op, ({ type }) =>
        this.#at(this.nowMs + (pauses || type !== 'ok' ? rng.between(1, thinkMs) : 0), next),
      );
    };
    this.#at(rng.below(thinkMs), next);
  }

  #churn(node: NodeName, key: number): void {
    const session = this.#system.session(node);
    const next = (): void => {
      session.submit({ f: 'write', key, value: 1 }, () =>
        session.submit({ f: 'delete', key, value: null }, () => this.#at(this.nowMs + 200, next)),
      );
    };
    this.#at(0, next);
  }

  /** Returns a function that submits an operation and records it in the history. */
  #connect(node: NodeName): (op: Op, done: (outcome: Outcome) => void) => void {
    const session = this.#system.session(node);
    let process = ++this.#clients;
    return (op, done) => {
      const common = { ...op, node, process, ...(!this.#isLoaded && { final: true as const }) };
      const record = (fields: Pick<HistoryEvent, 'type'>): number =>
        this.#events.push({
          ...common,
          ...fields,
          index: this.#events.length,
          time: this.nowMs * 1e6,
        });
      record({ type: 'invoke' });
      session.submit(op, (outcome) => {
        record(outcome);
        if (outcome.type === 'info') process = ++this.#clients;
        done(outcome);
      });
    };
  }

  #listWrittenKeys(): number[] {
    const keys = this.#events.filter(isUpdate).map(({ key }) => key as number);
    return [...new Set(keys)];
  }

  /** Lists the nodes, starting with the one that completed an update last. */
  #findLastServer(): NodeName[] {
    const recent = this.#events.filter(isUpdate).map(({ node }) => node as NodeName);
    return [...new Set([...recent.toReversed(), ...this.nodes])];
  }

  /** Reads the written keys in parallel. A read that fails is repeated on the next node. */
  #readBack(nodes: readonly NodeName[]): void {
    const pending = new Set<number>();
    const read = (key: number, attempt: number): void => {
      const submit = this.#connect(nodes[attempt % nodes.length] as NodeName);
      this.#at(this.nowMs + POLL_MS * (1 + attempt), () =>
        submit({ f: 'read', key, value: null }, ({ type }) => {
          if (type !== 'ok' && attempt < 4 * nodes.length) return read(key, attempt + 1);
          pending.delete(key);
          if (pending.size === 0) this.#system.finish();
        }),
      );
    };
    this.#at(this.nowMs + CLIENT_TIMEOUT_MS, () => {
      for (const key of this.#listWrittenKeys()) pending.add(key);
      for (const key of pending) read(key, 0);
      if (pending.size === 0) this.#system.finish();
    });
  }
}

function findDiskDelayMs(faults: readonly TimedFault[], node: NodeName, nowMs: number): number {
  const fault = faults.find(
    ({ kind, nodes, fromMs, untilMs = Infinity }) =>
      kind === 'disk' && nodes?.includes(node) && fromMs <= nowMs && nowMs < untilMs,
  );
  return Number(fault?.params?.['delayMs'] ?? 0);
}

function isUpdate({ type, f }: HistoryEvent): boolean {
  return type === 'ok' && f !== 'read';
}
