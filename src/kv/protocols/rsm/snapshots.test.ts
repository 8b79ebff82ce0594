import { describe, expect, test } from 'vitest';
import { Reader } from '../../../base/bytes.ts';
import { cases } from '../../../base/cases.case.ts';
import { type Random, random } from '../../../base/random.ts';
import { canonicalText } from '../../codec/canonical.ts';
import { toBytes } from '../../codec/lazy-bytes.ts';
import { Driver } from '../../sim/driver.ts';
import { RELIABLE_LINK } from '../../sim/network.case.ts';
import { Network } from '../../sim/network.ts';
import { simulate } from '../../sim/simulate.case.ts';
import { NO_DEADLINE } from '../../sim/step.ts';
import { World } from '../../sim/world.ts';
import { type Effects, NO_EFFECTS } from '../machine.ts';
import { checkerFor, generateScenario } from '../protocol.case.ts';
import { type Protocol, scaledTiming } from '../protocol.ts';
import { loadProtocol } from '../protocols.ts';
import { LOG_PROTOCOLS } from './log-protocols.ts';
import { initialMembers } from './members.ts';
import { type IncomingSnapshot, addChunk, finishSnapshot } from './snapshots.ts';
import type { LogState } from './state.ts';
import { type Store, encodeStore, newStore, readStore } from './store.ts';

const PLACE = { index: 1, term: 1 };

function update({ values }: Store, rng: Random): void {
  const key = String(rng.below(3_000)).padEnd(rng.pick([0, 40, 200]), 'k');
  const length = rng.chance(1, 200) ? 20_000 : rng.pick([0, 5, 127, 128]);
  if (rng.chance(1, 4)) values.delete(key);
  else values.set(key, new Uint8Array(length).fill(rng.below(256)));
}

function drawStore(rng: Random): Store {
  const store = newStore();
  store.sessions.set(1, { inc: 2, done: 3, carriedOut: [5] });
  for (let i = 0; i < 10_000; i++) update(store, rng);
  expect(store.values.isLarge).toBe(true);
  return store;
}

test('a large snapshot holds the store as it was, whatever changes while its chunks are read', () => {
  for (let seed = 1; seed <= cases(10, 3); seed++) {
    const rng = random(seed);
    const store = drawStore(rng);
    const expected = canonicalText(store);
    const bytes = encodeStore(store, undefined, { writeHead: (w) => w.uint(seed) });
    const format = { readHead: (r: Reader) => ({ seed: r.uint() }) };
    let arriving: IncomingSnapshot | null = null;
    for (let at = 0; at < bytes.length; at = arriving.at) {
      for (let i = rng.below(20); i > 0; i--) update(store, rng);
      const part = bytes.subarray(at, at + rng.between(10, 9_000));
      const chunk = { term: 1, place: PLACE, at, of: bytes.length, bytes: part };
      arriving = addChunk(arriving, { kind: 'PIECE', ...chunk }, format);
    }
    const state = finishSnapshot(arriving as IncomingSnapshot, format);
    expect(state?.more).toEqual({ seed });
    expect(canonicalText(state?.store) === expected).toBe(true);
    // A node decodes the whole snapshot at once when it starts.
    expect(canonicalText(readStore(new Reader(toBytes(bytes), 1))) === expected).toBe(true);
  }
});

test('a truncated snapshot is invalid, and the chunks of two terms are not mixed', () => {
  const bytes = toBytes(encodeStore(drawStore(random(1))));
  const chunk = { kind: 'PIECE', term: 1, place: PLACE, at: 0, of: bytes.length } as const;
  const arriving = addChunk(null, { ...chunk, bytes: bytes.subarray(0, 999) }, {});
  expect(finishSnapshot(arriving, {})).toBeUndefined();
  const rest = { ...chunk, at: 999, bytes: bytes.subarray(999) };
  expect(addChunk(arriving, { ...rest, term: 2 }, {}).at).toBe(0);
  expect(finishSnapshot(addChunk(arriving, rest, {}), {})).toBeDefined();
});

/** Gives every node a large store, and a host that never completes a compaction, which it is allowed to do. */
function withoutCompactions(protocol: Protocol): Protocol {
  const { machine } = protocol;
  const skipCompactions = (out: Effects<unknown, unknown>): Effects<unknown, unknown> => ({
    send: (...args) => out.send(...args),
    reply: (...args) => out.reply(...args),
    append: (record) => out.append(record),
    // The second record repeats the vote or promise, so it only takes up a position.
    checkpoint: (records, isRedundant) =>
      isRedundant === true ? out.append(records[1]) : out.checkpoint(records),
    reborn: () => out.reborn(),
    setTimer: (...args) => out.setTimer(...args),
    cancelTimer: (id) => out.cancelTimer(id),
    event: (event) => out.event(event),
  });
  const init: typeof machine.init = (config, boot, nowUs, out) => {
    const s = machine.init(config, boot, nowUs, skipCompactions(out)) as LogState;
    s.store.values.set('filler', new Uint8Array(300_000));
    return s;
  };
  const step: typeof machine.step = (s, input, nowUs, out) =>
    machine.step(s, input, nowUs, skipCompactions(out));
  return { ...protocol, machine: { ...machine, init, step } };
}

describe.each([...LOG_PROTOCOLS])('%s with a large store', (name) => {
  const protocol = withoutCompactions(loadProtocol(name) as Protocol);

  test('stays linearizable under faults if its compactions are lost', { timeout: 120_000 }, () => {
    for (let seed = 1; seed <= cases(40, 8); seed++) {
      const scenario = generateScenario(protocol, seed);
      const world = { ...scenario.world, options: { compact: 5 } };
      const options = { checkHistory: checkerFor(['linearizable']), rejoins: true };
      const { failure } = simulate(protocol, { ...scenario, world }, options);
      expect(failure, `seed ${seed}`).toBeUndefined();
    }
  });

  test('restarts without the members that it has removed', () => {
    const timing = scaledTiming(protocol);
    const config = {
      nodes: 3,
      timing,
      options: {},
      bugs: [],
      seed: 1,
      keys: ['register'],
    } as const;
    const world = new World(protocol, config);
    const driver = new Driver(world, new Network(3, RELIABLE_LINK, random(1)));
    const run = (): void => driver.run(world.atUs + 5_000_000, () => false);
    run();
    for (const id of [1, 2]) {
      world.admin(id, ['LEAVE']);
      run();
      world.crash(id);
    }
    world.crash(0);
    world.restart(0);
    world.request(0, 1, { f: 'write', key: 0, value: 7 }, NO_DEADLINE);
    run();
    expect(world.failure).toBeUndefined();
    expect(world.ledger.events.at(-1)?.type).toBe('ok');
  });

  test('builds the same snapshot after its state was saved as a node that loaded it', () => {
    const timing = scaledTiming(protocol);
    const config = { nodes: 1, timing, options: {}, bugs: [], seed: 1, keys: [] };
    const s = new World(protocol, config).hosts[0]?.state as LogState;
    for (const key of ['z', 'gone', 'a']) s.store.values.set(key, Uint8Array.of(1));
    s.store.values.delete('gone');
    const loaded = protocol.machine.load(protocol.machine.save(s), s.config) as LogState;
    const [first, second] = [s, loaded].map(({ store }) => toBytes(encodeStore(store)));
    expect(Buffer.compare(first as Uint8Array, second as Uint8Array)).toBe(0);
  });
});

test('paxos recovers a change without committing slots that a larger window left undecided', () => {
  const protocol = loadProtocol('paxos') as Protocol;
  const timing = scaledTiming(protocol);
  const world = { nodes: 3, timing, options: { window: 4 }, bugs: [], seed: 1, keys: [] };
  const host = new World(protocol, world).hosts[0];
  const { config } = host!.state as LogState;
  const members = { ...initialMembers([0, 1]), epoch: 1 };
  // With the default window of 256, the slots after 344 may not have been chosen.
  const records = Array.from({ length: 600 }, (_, i) => {
    return { kind: 'entry', index: i + 1, entry: { term: 1, ...(i === 0 && { members }) } };
  });
  const s = protocol.machine.init(config, { incarnation: 2, records }, 0, NO_EFFECTS) as LogState;
  expect(protocol.machine.status(s, 0).epoch).toBe(1);
  expect(s.commit).toBeLessThanOrEqual(344);
});
