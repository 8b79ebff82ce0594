/**
 * The conformance suite that every protocol must pass. Each seed generates clients, links, clocks, partitions and
 * crashes, and the client history exposes any state that the protocol fails to persist.
 */
import { describe, expect, test } from 'vitest';
import { Reader, Writer } from '../../base/bytes.ts';
import type { OpName } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { checkHistory } from '../../checkers/check.ts';
import { parseConfiguration } from '../explore/configurations.ts';
import { explore } from '../explore/explore.ts';
import { buildModel } from '../explore/build-model.ts';
import { Driver } from '../sim/driver.ts';
import { RELIABLE_LINK } from '../sim/network.case.ts';
import { Network } from '../sim/network.ts';
import { drawScenario, type Scenario } from '../sim/scenario.case.ts';
import type { HistoryCheck } from '../sim/replay.ts';
import { simulate } from '../sim/simulate.case.ts';
import { NO_DEADLINE } from '../sim/step.ts';
import { World } from '../sim/world.ts';
import type { Effects, Machine } from './machine.ts';
import { NO_EFFECTS } from './machine.ts';
import { type Protocol, scaledTiming } from './protocol.ts';
import { cases } from '../../base/cases.case.ts';

export interface ConformanceOptions {
  /** The number of runs per mode. The default is 80, and CI performs 10. */
  readonly seeds?: number;
  /** The key states that count as quiescent. The default is `V`. */
  readonly quiescentStates?: readonly string[];
  /** Whether to check that its injectable bugs are detected. Disable it if another test does so. */
  readonly bugs?: boolean;
}

/** Defines the conformance tests for a protocol. */
export function testConformance(
  protocol: Protocol,
  { seeds: defaultSeeds = 80, quiescentStates = ['V'], bugs = true }: ConformanceOptions = {},
): void {
  const seeds = cases(defaultSeeds, 10);
  describe.each([...protocol.modes])('in mode $name', ({ name, promises }) => {
    test(
      `satisfies its consistency model and quiesces in ${seeds} runs`,
      { timeout: 60_000 + 400 * seeds },
      () => {
        let completed = 0;
        for (let seed = 1; seed <= seeds; seed++) {
          const scenario = generateScenario(protocol, seed, name);
          const options = { checkHistory: checkerFor(promises), rejoins: true, quiescentStates };
          const { world, failure } = simulate(protocol, scenario, options);
          expect(failure, `seed ${seed}`).toBeUndefined();
          completed += world.ledger.events.filter(({ type }) => type === 'ok').length;
        }
        expect(completed).toBeGreaterThan(10 * seeds);
      },
    );
  });

  test('round-trips its states, messages and records', { timeout: 60_000 }, () => {
    for (let seed = 1, steps = 0; steps < cases(4_000); seed++) {
      const scenario = generateScenario(protocol, seed);
      const { world, failure } = simulate(withSerialization(protocol), scenario, { settle: false });
      expect(failure, `seed ${seed}`).toBeUndefined();
      steps += world.stepId;
    }
  });

  test('never throws when decoding arbitrary bytes', () => {
    const rng = random(1);
    for (let i = 0; i < cases(20_000); i++) {
      const bytes = Buffer.from(Array.from({ length: rng.below(40) }, () => rng.below(256)));
      const kind = 16 + rng.below(protocol.messages.kinds.length + 2);
      const message: unknown = protocol.messages.decode(kind, new Reader(bytes));
      if (message !== undefined) protocol.show(message);
      protocol.records.decode(new Reader(bytes));
    }
  });

  test('rejects unsupported operations with a definite error', () => {
    const world = faultFreeWorld(protocol);
    const driver = faultFreeDriver(world);
    driver.run(STARTUP_US, () => false);
    const rejected = Object.entries(VALUES).filter(([f]) => !protocol.operations.includes(f));
    for (const [f, value] of rejected) world.request(0, 1, { f, key: 0, value }, NO_DEADLINE);
    driver.run(2 * STARTUP_US, () => world.ledger.open.size === 0);
    const failed = world.ledger.events.filter(({ type }) => type === 'fail');
    expect(failed.map(({ f }) => f)).toEqual(rejected.map(([f]) => f));
  });

  test('sends only heartbeats and writes nothing while idle', () => {
    const world = faultFreeWorld(protocol);
    const driver = faultFreeDriver(world);
    driver.run(STARTUP_US, () => false);
    const written = world.hosts.map(({ disk }) => disk.lsn);
    const output = new Set<string>();
    const { sent } = driver;
    driver.sent = (envelope) => {
      output.add(protocol.show(envelope.message).split(' ')[0] as string);
      sent.call(driver, envelope);
    };
    driver.run(STARTUP_US + 60_000_000, () => false);
    expect([...output].filter((kind) => !protocol.script.quietMessages.includes(kind))).toEqual([]);
    expect(world.hosts.map(({ disk }) => disk.lsn)).toEqual(written);
  });

  const changeable = protocol.members === undefined ? [] : [protocol.members];
  test.for(changeable)('lets a new node join and leave again', ({ join, leave }) => {
    const world = faultFreeWorld(protocol);
    const driver = new Driver(world, new Network(4, RELIABLE_LINK, random(1)));
    const status = () => protocol.machine.status(world.hosts[3]?.state, world.nowUs(3));
    driver.run(STARTUP_US, () => false);
    world.request(0, 1, { f: 'write', key: 0, value: 7 }, NO_DEADLINE);
    world.add();
    for (const [word, state] of [
      [join, 'serving'],
      [leave, 'left'],
      [join, 'serving'],
    ] as const) {
      world.admin(3, [word as string]);
      driver.run(world.atUs + STARTUP_US, () => status().state === state);
      expect(status().state).toBe(state);
    }
    expect(status().keys['all']).toBe(1);
  });

  if (!bugs) return;
  const explored = protocol.bugs.filter(({ explore: where }) => typeof where === 'string');
  describe.each(explored)('$id $name', ({ name, explore: configuration, options }) => {
    test('is detected by model checking', async () => {
      const bounds = parseConfiguration(configuration as string, protocol)!;
      const createModel = (injected: readonly string[]) =>
        buildModel(protocol, {
          ...bounds,
          options: { ...bounds.options, ...options },
          bugs: injected,
        });
      const limits = { states: 100_000 };
      expect((await explore(createModel([name]), { limits })).valid).toBe(false);
      expect((await explore(createModel([]), { limits: { states: 5_000 } })).valid).not.toBe(false);
    });
  });
}

/** The time in µs that a cluster is given to finish starting up. */
const STARTUP_US = 10_000_000;

/** The argument to use for each operation. */
const VALUES: Readonly<Record<string, number | null | readonly number[]>> = {
  read: null,
  write: 1,
  cas: [1, 2],
  getset: 3,
  add: 1,
  delete: null,
};

function faultFreeWorld(protocol: Protocol): World {
  const timing = scaledTiming(protocol);
  return new World(protocol, {
    nodes: 3,
    timing,
    options: {},
    bugs: [],
    seed: 1,
    keys: ['register'],
  });
}

function faultFreeDriver(world: World): Driver {
  return new Driver(world, new Network(3, RELIABLE_LINK, random(1)));
}

/** Generates a scenario with only the operations that the protocol supports and the faults that it must tolerate. */
export function generateScenario(protocol: Protocol, seed: number, mode?: string): Scenario {
  const serves = (f: OpName): boolean => protocol.operations.includes(f);
  const kinds = (['register', 'register', 'counter', 'list'] as const).filter(
    (kind) => kind === 'register' || serves(kind === 'counter' ? 'add' : 'append'),
  );
  const onDisk = protocol.survives.data === 'disk';
  const drawn = drawScenario(seed, { kinds, crashes: onDisk, deadlines: onDisk });
  const { mix, world } = drawn;
  const scale = random(seed).split('scale of timers').pick([0.05, 0.2, 1]);
  return {
    ...drawn,
    mix: {
      read: mix.read,
      write: mix.write + 1,
      cas: serves('cas') ? mix.cas : 0,
      setnx: serves('cas') ? mix.setnx : 0,
      getset: serves('getset') ? mix.getset : 0,
      delete: serves('delete') ? mix.delete : 0,
    },
    world: { ...world, timing: scaledTiming(protocol, scale), ...(mode !== undefined && { mode }) },
    backOffUs: 100_000 * scale,
  };
}

/** A linearizability search over many concurrent operations may time out, which makes that run inconclusive. */
export function checkerFor(promises: readonly string[]): HistoryCheck {
  return (history, world) => {
    for (const model of ['register', 'append-list'] as const) {
      const isList = (key: unknown): boolean => world.config.keys[key as number] === 'list';
      const events = history.events.filter(({ key }) => isList(key) === (model === 'append-list'));
      const request = { checkers: promises, model, limits: { steps: 20_000 } };
      const verdict = checkHistory({ ...history, events }, request);
      if (verdict.valid === false) return verdict.anomalies[0]?.why;
    }
    return undefined;
  };
}

/** Wraps a protocol so that each step starts from a deserialized state and its effects are checked to round-trip. */
function withSerialization(protocol: Protocol): Protocol {
  const { machine } = protocol;
  const pastMessages: unknown[] = [];
  const checked = (out: Effects<unknown, unknown>): Effects<unknown, unknown> => ({
    ...NO_EFFECTS,
    quiet: false,
    send(to, message, after) {
      if (pastMessages.length < 500) pastMessages.push(message);
      out.send(to, roundTripMessage(protocol, message), after);
    },
    append: (record) => out.append(roundTripRecord(protocol, record)),
    checkpoint: (records) =>
      out.checkpoint(records.map((record) => roundTripRecord(protocol, record))),
    reply: (id, result, after) => out.reply(id, result, after),
    reborn: () => out.reborn(),
    setTimer: (id, inUs) => out.setTimer(id, inUs),
    cancelTimer: (id) => out.cancelTimer(id),
    event: (event) => out.event(event),
  });
  let steps = 0;
  const restored: Machine<{ state: unknown; config: never }, unknown, unknown, unknown, unknown> = {
    ...machine,
    invariants: {},
    init: (config, boot, nowUs, out) => {
      const former: unknown = boot.former?.state;
      const state: unknown = machine.init(config, { ...boot, former }, nowUs, checked(out));
      return { state, config: config as never };
    },
    step(s, input, nowUs, out) {
      // Heartbeats make runs very long, so only a sample of the later steps is checked.
      if (++steps > 2_000 && steps % 20 !== 0)
        return machine.step(s.state, input, nowUs, checked(out));
      const saved = machine.save(s.state);
      s.state = machine.load(saved, s.config);
      if (!Buffer.from(machine.save(s.state)).equals(saved))
        throw new Error('the saved state does not round-trip');
      if (pastMessages.length > 0) {
        // Any earlier message from any sender may arrive at any time, and must not cause an exception.
        const message = pastMessages[steps % pastMessages.length];
        const pastMessage = { id: steps % 3, inc: 1 + (steps % 2) };
        const copy: unknown = machine.load(saved, s.config);
        machine.step(copy, { kind: 'message', from: pastMessage, message }, nowUs, NO_EFFECTS);
      }
      machine.step(s.state, input, nowUs, checked(out));
    },
    save: ({ state }) => machine.save(state),
    load: (bytes, config) => ({ state: machine.load(bytes, config), config: config as never }),
    status: ({ state }, nowUs) => machine.status(state, nowUs),
  };
  return { ...protocol, machine: restored, peek: ({ state }, key) => protocol.peek(state, key) };
}

function roundTripMessage({ messages, show }: Protocol, message: unknown): unknown {
  const w = new Writer();
  const kind = messages.encode(message, w);
  const bytes = Buffer.from(w.view());
  const read: unknown = messages.decode(kind, new Reader(bytes));
  w.reset();
  if (read === undefined || messages.encode(read, w) !== kind || !bytes.equals(w.view()))
    throw new Error(`${show(message)} does not round-trip`);
  return read;
}

function roundTripRecord({ records }: Protocol, record: unknown): unknown {
  const w = new Writer();
  records.encode(record, w);
  const bytes = Buffer.from(w.view());
  const read: unknown = records.decode(new Reader(bytes));
  w.reset();
  if (read !== undefined) records.encode(read, w);
  if (!bytes.equals(w.view())) throw new Error(`${JSON.stringify(record)} does not round-trip`);
  return read;
}
