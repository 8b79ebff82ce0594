/**
 * Plays a playground scene on the real state machines in virtual time, with one frame per visible step. Playback is
 * deterministic, so rewinding just shows an earlier frame, and an intervention at an earlier step replays the modified
 * scene.
 */
import { nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import { Driver } from '../sim/driver.ts';
import { type LinkModel, Network } from '../sim/network.ts';
import { applyStep } from '../sim/replay.ts';
import { formatMessageName, type Step } from '../sim/step.ts';
import type { Envelope } from '../sim/watcher.ts';
import { World } from '../sim/world.ts';
import type { WorldConfig } from '../sim/world-config.ts';
import { Clients } from './clients.ts';
import { type Frame, Frames } from './frames.ts';
import { SceneChecker } from './scene-checker.ts';
import { SceneTrace } from './scene-trace.ts';
import type { Playback } from './playback.ts';
import { getProtocol } from './get-protocol.ts';
import type { Intervention, Scene } from './scene.ts';

/** The playground's network model, which reorders messages and delays some of them heavily. */
const LINK_MODEL: LinkModel = {
  minUs: 300,
  spanUs: 3000,
  slow: [1, 8],
  slowFactor: 8,
  ordered: false,
};
const DELAY_US = 50_000;
/** The time within which all nodes must start serving. */
const START_US = 10_000_000;
/** The number of consecutive steps without a visible event, such as heartbeats, after which playback ends. */
const MAX_INVISIBLE_STEPS = 100_000;

export class Stage implements Playback {
  readonly scene: Scene;
  readonly protocol: Protocol;
  anomaly: Playback['anomaly'];
  violation: Playback['violation'];
  readonly #frames: Frames;
  readonly #world: World;
  readonly #network: Network;
  readonly #checker: SceneChecker;
  /** The number of history events that had been checked by each frame. */
  readonly #checkedEvents: number[] = [];
  /** The remaining steps of the schedule. */
  #steps: readonly Step[];
  #driver: Driver | undefined;
  #clients: Clients | undefined;
  #finished = false;

  /**
   * Starts playing a scene. `before` is an earlier playback whose first `same` frames are identical and need not be
   * checked again.
   */
  constructor(scene: Scene, before?: { readonly stage: Playback; readonly same: number }) {
    this.scene = scene;
    this.protocol = getProtocol(scene.protocol);
    this.#steps = scene.run?.steps ?? [];
    this.#frames = new Frames(this.protocol);
    const reusablePlayback = before?.stage.anomaly === undefined ? before : undefined;
    this.#checker = new SceneChecker(
      reusablePlayback === undefined
        ? 0
        : reusablePlayback.stage.checkedEventsAt(reusablePlayback.same),
    );
    const observer = new SceneTrace(this.protocol, () => this.#atUs, this.#frames);
    this.#world = new World(this.protocol, scene.run?.config ?? buildConfig(scene, this.protocol), {
      observer,
    });
    const { nodes } = this.#world.config;
    this.#network = new Network(nodes, LINK_MODEL, random(scene.seed).split('network'));
    if (scene.run === undefined) this.#begin();
    this.#endFrame();
  }

  get frames(): readonly Frame[] {
    return this.#frames.all;
  }

  get over(): boolean {
    return this.#finished;
  }

  /** The client history so far. */
  get history(): ReturnType<World['ledger']['history']> {
    return this.#world.ledger.history();
  }

  reach(count: number): void {
    while (this.frames.length < count && !this.#finished) this.#next();
  }

  checkedEventsAt(frame: number): number {
    return this.#checkedEvents[frame] ?? 0;
  }

  get #atUs(): number {
    return this.#world === undefined ? 0 : this.#world.atUs;
  }

  #next(): void {
    const intervention = this.scene.acts.find(({ at }) => at === this.frames.length - 1);
    if (intervention !== undefined) {
      if (this.#driver === undefined) this.#drive(new Driver(this.#world, this.#network));
      this.#perform(intervention);
      return this.#endFrame();
    }
    for (let invisibleSteps = 0; invisibleSteps < MAX_INVISIBLE_STEPS; invisibleSteps++) {
      if (!this.#step()) break;
      if (this.#frames.hasActed) return this.#endFrame();
    }
    this.#finished = true;
  }

  /** Takes the next step of the schedule or the simulation. Returns false if there is none. */
  #step(): boolean {
    const [next, ...rest] = this.#steps;
    if (next === undefined) return this.#driver?.step() ?? false;
    this.#steps = rest;
    applyStep(this.#world, next);
    return true;
  }

  /** Starts the cluster without recording frames. */
  #begin(): void {
    const driver = new Driver(this.#world, this.#network);
    const { machine } = this.protocol;
    const isServing = (id: NodeId, state: unknown): boolean =>
      machine.status(state, this.#world.nowUs(id)).state === 'serving';
    driver.run(START_US, () => this.#world.hosts.every(({ id, state }) => isServing(id, state)));
    this.#frames.discardEvents();
    this.#drive(driver);
  }

  /** Attaches the simulation driver, which advances virtual time from now on, and starts the clients. */
  #drive(driver: Driver): void {
    this.#driver = driver;
    const { nodes } = this.#world.config;
    const clientRandom = random(this.scene.seed).split('clients');
    this.#clients = new Clients(driver, this.scene.run === undefined ? nodes : 0, clientRandom);
  }

  #perform(intervention: Intervention): void {
    const world = this.#world;
    switch (intervention.do) {
      case 'kill':
        return void world.crash(intervention.node);
      case 'restart':
        return void world.restart(intervention.node);
      case 'write':
      case 'read':
        return void this.#clients?.issueManual(intervention.node, intervention.do);
      case 'cut':
      case 'heal':
        return this.#link(intervention.do, intervention.node, intervention.other);
      default: {
        const message = this.#message(intervention.message);
        if (message === undefined) return;
        if (intervention.do === 'drop') world.drop(message);
        else if (intervention.do === 'deliver') world.deliver(message, false);
        else this.#driver?.delay(message, world.atUs + DELAY_US);
      }
    }
  }

  #link(action: 'cut' | 'heal', from: NodeId, to: NodeId): void {
    const name = [from, to]
      .toSorted((a, b) => a - b)
      .map(nodeName)
      .join(' ');
    if (this.#frames.cuts.has(name) === (action === 'cut')) return;
    this.#network[action](from, to);
    this.#network[action](to, from);
    if (action === 'cut') this.#frames.cuts.add(name);
    else this.#frames.cuts.delete(name);
  }

  /** A message that the last frame shows may still wait for its sender's disk, which takes only invisible steps. */
  #message(name: string): Envelope | undefined {
    const find = (): Envelope | undefined =>
      this.#world.inFlight.values().find((envelope) => formatMessageName(envelope) === name);
    for (let steps = 0; steps < MAX_INVISIBLE_STEPS && find() === undefined; steps++)
      if (!this.#isSyncing || this.#frames.hasActed || !this.#step()) break;
    return find();
  }

  get #isSyncing(): boolean {
    return this.#world.hosts.some(({ up, disk }) => up && disk.syncingLsn !== disk.durableLsn);
  }

  #endFrame(): void {
    const world = this.#world;
    for (const host of world.hosts)
      this.#frames.setNodeLines(
        nodeName(host.id),
        host.up ? this.protocol.script.lines(host.state) : undefined,
      );
    this.#frames.frame(world.atUs);
    const frame = this.frames.length - 1;
    const newAnomaly = this.anomaly
      ? undefined
      : this.#checker.check(world.ledger.history(), frame);
    if (newAnomaly !== undefined) this.anomaly = { ...newAnomaly, frame };
    this.#checkedEvents.push(this.#checker.checkedEvents);
    const { failure } = world;
    if (failure !== undefined && this.violation === undefined)
      this.violation = { frame, text: this.#explain(failure.name, failure.message) };
  }

  #explain(name: string, message: string): string {
    const explanation = this.protocol.explainViolation?.(name, message);
    return `${explanation ?? `invariant ${name} is violated`}: ${message}`;
  }
}

function buildConfig(
  { nodes, seed, mode, bugs, revision }: Scene,
  protocol: Protocol,
): WorldConfig {
  const injectedBugs = protocol.bugs.filter(({ name }) => bugs.includes(name));
  return {
    nodes,
    seed,
    bugs,
    ...(mode !== undefined && { mode }),
    timing: scaledTiming(protocol),
    options: Object.assign({}, ...injectedBugs.map(({ options }) => options)),
    revision: revision ?? protocol.revision,
    keys: ['register'],
  };
}
