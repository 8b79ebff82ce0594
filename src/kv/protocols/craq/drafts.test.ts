/** Tests CQ-15 and CQ-16 under arbitrary sequences of views, which a real membership service would rarely choose. */
import { expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import type { NodeRef, Op } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import { NO_DEADLINE } from '../../sim/step.ts';
import { World } from '../../sim/world.ts';
import { type View, firstView, includesRef, isMember } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { checkerFor } from '../protocol.case.ts';
import { type Protocol, scaledTiming } from '../protocol.ts';
import { craq } from './craq.ts';
import { type Core, type CraqState, newestVersion } from './state.ts';

const STEPS = 250;
const CHAIN: Protocol = {
  ...(craq.dataPath as Protocol),
  admin: ([text]) => JSON.parse(text as string),
};

class Chain {
  readonly world: World;
  view: View;
  hasAdopted = false;
  #requests = 0;

  constructor(nodes: number) {
    const config = { nodes, timing: scaledTiming(CHAIN), options: { copyAttempts: 1 }, bugs: [] };
    this.world = new World(CHAIN, { ...config, seed: null, keys: ['register'] });
    this.view = firstView(this.world.hosts.map(({ id }) => id));
  }

  core(id: number): Core {
    return (this.world.hosts[id]!.state as CraqState).core;
  }

  request(id: number, op: Omit<Op, 'key'>): void {
    this.world.request(id, ++this.#requests, { ...op, key: 0 }, NO_DEADLINE);
  }

  install(id: number): void {
    const { self, unconfirmed } = this.core(id);
    if (!isMember(this.view, self)) return;
    this.hasAdopted ||= unconfirmed.size > 0 && this.view.full.length === 1;
    this.#send(id, { f: 'view', view: this.view });
    if (includesRef(this.view.full, self)) this.#send(id, { f: 'lease', untilUs: 1e15 });
  }

  /** Promotes the node if it has copied the data, removes it if it is a full member, and lets it join otherwise. */
  change(id: number): void {
    const { self, transfer } = this.core(id);
    const others = (refs: readonly NodeRef[]) => refs.filter((ref) => ref.id !== id);
    const full = others(this.view.full);
    const shadow = others(this.view.shadow);
    if (includesRef(this.view.shadow, self)) {
      if (transfer?.done === true) this.view = nextView(this.view, [...full, self], shadow);
    } else if (includesRef(this.view.full, self)) {
      if (full.length === 0) return;
      this.#send(id, { f: 'lease', untilUs: 0 });
      this.view = nextView(this.view, full, shadow);
    } else {
      this.world.crash(id);
      this.world.restart(id);
      this.view = nextView(this.view, full, [...shadow, this.core(id).self]);
    }
  }

  fire(id: number): void {
    this.world.atUs += 100_000;
    for (const timer of [...this.world.hosts[id]!.timers.values()]) this.world.fire(timer);
  }

  deliver(canPass: (from: number, to: number) => boolean, rng?: Random): void {
    const flights = [...this.world.inFlight.values()].filter((m) => canPass(m.from.id, m.to));
    for (const flight of rng === undefined ? flights : rng.shuffle(flights).slice(0, 3))
      if (rng?.chance(1, 20) === true || !this.world.deliver(flight, false))
        this.world.drop(flight);
  }

  heal(): void {
    for (let round = 0; round < 20; round++) {
      for (const { id } of this.world.hosts) this.install(id);
      for (const { id } of this.world.hosts) if (round % 5 === 0) this.fire(id);
      this.deliver(() => true);
    }
  }

  #send(id: number, command: object): void {
    this.world.admin(id, [JSON.stringify(command)]);
  }
}

function runSchedule(seed: number): Chain {
  const rng = random(seed);
  const size = rng.between(3, 4);
  const chain = new Chain(size);
  let deaf = 0;
  for (let step = 0; step < STEPS; step++) {
    if (step % 40 === 0) deaf = rng.below(size);
    const id = rng.below(size);
    const core = chain.core(id);
    const isFull = includesRef(chain.view.full, core.self);
    if (rng.chance(1, isFull ? 14 : 3)) chain.change(id);
    else if (rng.chance(1, 16)) chain.request(id, { f: 'write', value: step });
    else if (rng.chance(1, 15)) {
      // A comparison with the head's newest value succeeds there, but may fail at the next head.
      const held = newestVersion(chain.core(core.chain?.head ?? id), 'k0').value;
      chain.request(id, { f: 'cas', value: [held && Number(Buffer.from(held).toString()), step] });
    } else if (rng.chance(1, 4)) chain.fire(id);
    else if (!core.dirty.has('k0') || rng.chance(1, 8))
      chain.request(id, { f: 'read', value: null });
    if (rng.chance(1, 2)) chain.install(id);
    chain.deliver((_, to) => to !== deaf, rng);
  }
  chain.heal();
  for (const { id } of chain.view.full) chain.request(id, { f: 'read', value: null });
  chain.heal();
  return chain;
}

test(
  'drafts keep the invariants, linearizability and progress',
  { timeout: cases(600_000) },
  () => {
    const seeds = cases(400);
    let adoptions = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      const { world, view, hasAdopted } = runSchedule(seed);
      const history = { header: { hermes: 1 }, nemesis: [], events: world.ledger.events } as const;
      expect(world.check()?.message, `seed ${seed}`).toBeUndefined();
      expect(checkerFor(['linearizable'])(history, world), `seed ${seed}`).toBeUndefined();
      const last = world.ledger.events
        .filter(({ type }) => type !== 'invoke')
        .slice(-view.full.length);
      expect(
        last.filter(({ type }) => type !== 'ok'),
        `seed ${seed}`,
      ).toEqual([]);
      adoptions += Number(hasAdopted);
    }
    expect(adoptions).toBeGreaterThan(seeds / 50);
  },
);
