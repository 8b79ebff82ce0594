/**
 * Plays a scene on the real state machines in virtual time, with one frame per visible step. Playback is deterministic,
 * so rewinding just shows an earlier frame, and changing the past replays the modified scene.
 */
import { nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { TraceEvent } from '../../base/trace-event.ts';
import { type Protocol, timingOf } from '../protocols/protocol.ts';
import { Driver } from '../sim/driver.ts';
import { type LinkLaw, Network } from '../sim/network.ts';
import { apply } from '../sim/replay.ts';
import { formatMessageName, type Step } from '../sim/step.ts';
import { WorldTrace } from '../sim/world-trace.ts';
import type { Envelope } from '../sim/watcher.ts';
import { World } from '../sim/world.ts';
import type { WorldConfig } from '../sim/world-config.ts';
import { Clients } from './clients.ts';
import { type Frame, Frames } from './frames.ts';
import { Judge } from './judge.ts';
import type { Played } from './played.ts';
import { protocolNamed } from './protocol-named.ts';
import type { Act, Scene } from './scene.ts';

/** The network reorders messages and delays some of them heavily. */
const LAW: LinkLaw = {
  minUs: 300,
  spanUs: 3000,
  slow: [1, 8],
  slowFactor: 8,
  ordered: false,
};
const DELAY_US = 50_000;
/** The time within which all nodes must start serving. */
const START_US = 10_000_000;
/** The number of consecutive invisible steps after which a scene is considered finished. */
const MOST_QUIET = 100_000;

export class Stage implements Played {
  readonly scene: Scene;
  readonly protocol: Protocol;
  wrong: Played['wrong'];
  broken: Played['broken'];
  readonly #frames: Frames;
  readonly #world: World;
  readonly #network: Network;
  readonly #judge: Judge;
  /** The number of history events that had been checked by each frame. */
  readonly #judged: number[] = [];
  /** The remaining steps of the schedule. */
  #steps: readonly Step[];
  #driver: Driver | undefined;
  #clients: Clients | undefined;
  #over = false;

  /** `before` is an earlier playback whose first `same` frames are identical and need no checking. */
  constructor(scene: Scene, before?: { readonly stage: Played; readonly same: number }) {
    this.scene = scene;
    this.protocol = protocolNamed(scene.protocol);
    this.#steps = scene.run?.steps ?? [];
    this.#frames = new Frames(this.protocol);
    const known = before?.stage.wrong === undefined ? before : undefined;
    this.#judge = new Judge(known === undefined ? 0 : known.stage.judgedAt(known.same));
    const witness = new SceneTrace(
      this.protocol,
      () => this.#atUs,
      (event) => this.#take(event),
    );
    this.#world = new World(this.protocol, scene.run?.config ?? configOf(scene, this.protocol), {
      witness,
    });
    const { nodes } = this.#world.config;
    this.#network = new Network(nodes, LAW, random(scene.seed).split('network'));
    if (scene.run === undefined) this.#begin();
    this.#close();
  }

  get frames(): readonly Frame[] {
    return this.#frames.all;
  }

  get over(): boolean {
    return this.#over;
  }

  /** The client history so far. */
  get history(): ReturnType<World['ledger']['history']> {
    return this.#world.ledger.history();
  }

  reach(count: number): void {
    while (this.frames.length < count && !this.#over) this.#next();
  }

  judgedAt(frame: number): number {
    return this.#judged[frame] ?? 0;
  }

  get #atUs(): number {
    return this.#world === undefined ? 0 : this.#world.atUs;
  }

  #take(event: TraceEvent): void {
    if (event.type === 'boot' || event.type === 'input' || event.type === 'output') return;
    this.#frames.take(event);
  }

  #next(): void {
    const act = this.scene.acts.find(({ at }) => at === this.frames.length - 1);
    if (act !== undefined) {
      if (this.#driver === undefined) this.#drive(new Driver(this.#world, this.#network));
      this.#perform(act);
      return this.#close();
    }
    for (let quiet = 0; quiet < MOST_QUIET; quiet++) {
      if (!this.#step()) break;
      if (this.#frames.hasActed) return this.#close();
    }
    this.#over = true;
  }

  /** Takes one step. Returns false if none is left. */
  #step(): boolean {
    const [next, ...rest] = this.#steps;
    if (next === undefined) return this.#driver?.step() ?? false;
    this.#steps = rest;
    apply(this.#world, next);
    return true;
  }

  /** Starts the cluster without recording frames. */
  #begin(): void {
    const driver = new Driver(this.#world, this.#network);
    const { machine } = this.protocol;
    const serves = (id: NodeId, state: unknown): boolean =>
      machine.status(state, this.#world.nowUs(id)).state === 'serving';
    driver.run(START_US, () => this.#world.hosts.every(({ id, state }) => serves(id, state)));
    this.#frames.forget();
    this.#drive(driver);
  }

  /** Hands control to the driver, which advances time from here on. */
  #drive(driver: Driver): void {
    this.#driver = driver;
    const { nodes } = this.#world.config;
    const chance = random(this.scene.seed).split('clients');
    this.#clients = new Clients(driver, this.scene.run === undefined ? nodes : 0, chance);
  }

  #perform(act: Act): void {
    const world = this.#world;
    switch (act.do) {
      case 'kill':
        return void world.crash(act.node);
      case 'restart':
        return void world.restart(act.node);
      case 'write':
      case 'read':
        return void this.#clients?.ask(act.node, act.do);
      case 'cut':
      case 'heal':
        return this.#link(act.do, act.node, act.other);
      default: {
        const message = this.#message(act.message);
        if (message === undefined) return;
        if (act.do === 'drop') world.drop(message);
        else if (act.do === 'deliver') world.deliver(message, false);
        else this.#driver?.delay(message, world.atUs + DELAY_US);
      }
    }
  }

  #link(what: 'cut' | 'heal', from: NodeId, to: NodeId): void {
    const name = [from, to]
      .toSorted((a, b) => a - b)
      .map(nodeName)
      .join(' ');
    if (this.#frames.cuts.has(name) === (what === 'cut')) return;
    this.#network[what](from, to);
    this.#network[what](to, from);
    if (what === 'cut') this.#frames.cuts.add(name);
    else this.#frames.cuts.delete(name);
  }

  #message(name: string): Envelope | undefined {
    return [...this.#world.inFlight.values()].find((one) => formatMessageName(one) === name);
  }

  #close(): void {
    const world = this.#world;
    for (const host of world.hosts)
      this.#frames.holds(
        nodeName(host.id),
        host.up ? this.protocol.script.lines(host.state) : undefined,
      );
    this.#frames.frame(world.atUs);
    const frame = this.frames.length - 1;
    const found = this.wrong ? undefined : this.#judge.look(world.ledger.history(), frame);
    if (found !== undefined) this.wrong = { ...found, frame };
    this.#judged.push(this.#judge.judged);
    const { failure } = world;
    if (failure !== undefined && this.broken === undefined)
      this.broken = { frame, text: this.#meaning(failure.name, failure.message) };
  }

  #meaning(name: string, message: string): string {
    const means = this.protocol.means?.(name, message);
    return `${means ?? `invariant ${name} is violated`}: ${message}`;
  }
}

/**
 * Links refer to steps by number, so the numbering must never change. Messages that waited for the disk are shown with
 * their node's next step, and pure state changes with the next step of any node.
 */
class SceneTrace extends WorldTrace {
  override released(): void {}
}

function configOf({ nodes, seed, mode, bugs }: Scene, protocol: Protocol): WorldConfig {
  const needed = protocol.bugs.filter(({ name }) => bugs.includes(name));
  return {
    nodes,
    seed,
    bugs,
    ...(mode !== undefined && { mode }),
    timing: timingOf(protocol),
    options: Object.assign({}, ...needed.map(({ options }) => options)),
    keys: ['register'],
  };
}
