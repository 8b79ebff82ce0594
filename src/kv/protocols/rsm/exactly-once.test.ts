/** Simulates clients that retry increments across lost responses, leader crashes, partitions, snapshots and restarts. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import { latin1Bytes, latin1Text } from '../../../base/encodings.ts';
import type { Bytes, Command, Result } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import { canonicalText } from '../../codec/canonical.ts';
import { Driver } from '../../sim/driver.ts';
import { LossyNetwork, RELIABLE_LINK } from '../../sim/network.case.ts';
import { World } from '../../sim/world.ts';
import type { ByteMachine } from '../machine.ts';
import { type Protocol, scaledTiming } from '../protocol.ts';
import { loadProtocol } from '../protocols.ts';
import { SESSION_EXPIRED_MESSAGE, decodeStoredResult, toSessionCommand } from './client-table.ts';
import { LOG_PROTOCOLS } from './log-protocols.ts';
import type { LogState } from './state.ts';

const SEEDS = cases(40);
const NODES = [0, 1, 2];
const SECOND_US = 1_000_000;
const FAULTS_END_US = 12 * SECOND_US;

interface Settings {
  readonly leaseMs: number;
  /** Whether the clients retry plain commands instead of opening sessions. */
  readonly withoutSessions?: boolean;
  /** Injects a bug that omits the stored results from the snapshots on disk, or from those sent to other nodes. */
  readonly omitResults?: 'disk' | 'network';
}

/** A counter that remembers the name of each increment, so that a duplicate can be identified. */
function newCounter(): ByteMachine {
  let names: string[] = [];
  const snapshot = (): Bytes => latin1Bytes(JSON.stringify(names));
  return {
    apply: (name) => latin1Bytes(String(names.push(latin1Text(name)))),
    query: snapshot,
    snapshot,
    restore: (state) => void (names = JSON.parse(latin1Text(state)) as string[]),
  };
}

class Simulation {
  /** The value that each acknowledged increment returned, by name. */
  readonly acknowledged = new Map<string, number>();
  readonly indeterminate = new Set<string>();
  /** The number of restored snapshots that held results, by source. */
  readonly restored = { disk: 0, network: 0 };
  readonly world: World;
  readonly #settings: Settings;
  readonly #random: Random;
  readonly #driver: Driver<LossyNetwork>;
  readonly #callbacks = new Map<number, (result: Result) => void>();
  #command: Command | undefined;

  constructor(name: string, seed: number, settings: Settings) {
    this.#settings = settings;
    this.#random = random(seed);
    const protocol = this.#withCounter(loadProtocol(name) as Protocol);
    const timing = scaledTiming(protocol);
    const options = { compact: this.#random.pick([3, 10, 30]) };
    this.world = new World(protocol, { nodes: 3, timing, options, bugs: [], seed, keys: [] });
    const link = {
      ...RELIABLE_LINK,
      spanUs: 5_000,
      loss: [1, 50],
      repeat: [1, 50],
      ordered: false,
    } as const;
    const links = Array.from({ length: 9 }, () => link);
    this.#driver = new Driver(
      this.world,
      new LossyNetwork(3, links, this.#random.split('network')),
    );
    this.#driver.ordered = (id, result) => this.#callbacks.get(id)?.(result);
    for (const client of ['a', 'b', 'c']) this.#startClient(client);
    this.#after(SECOND_US, () => this.#injectFault());
    this.runFor(FAULTS_END_US + 8 * SECOND_US);
  }

  get states(): readonly LogState[] {
    return this.world.states as LogState[];
  }

  runFor(us: number): void {
    this.#driver.run(this.world.atUs + us, () => false);
    expect(this.world.failure).toBeUndefined();
  }

  /** Returns a description of the first violation of exactly-once semantics, if there is one. */
  findViolation(): string | undefined {
    for (const { config } of this.states) {
      const names = JSON.parse(latin1Text(config.machine?.snapshot() as Bytes)) as string[];
      const duplicate = names.find((name, i) => names.indexOf(name) !== i);
      if (duplicate !== undefined) return `${duplicate} was applied twice`;
      for (const [name, value] of this.acknowledged)
        if (names[value - 1] !== name) return `${name} returned the wrong value ${value}`;
      const extra = names.find(
        (name) => !this.acknowledged.has(name) && !this.indeterminate.has(name),
      );
      if (extra !== undefined) return `${extra} was applied but never completed`;
    }
    return undefined;
  }

  /** Gives each node a counter. The simulator's requests are workload operations, so commands enter as admin inputs. */
  #withCounter(protocol: Protocol): Protocol {
    const { machine } = protocol;
    return {
      ...protocol,
      admin: () => this.#command,
      machine: {
        ...machine,
        init: (config, ...rest) => {
          const s = machine.init({ ...config, machine: newCounter() }, ...rest) as LogState;
          this.#onRestore(s, 'disk');
          return s;
        },
        step: (s: LogState, input, nowUs, out) => {
          const { store } = s;
          const deadlineUs = nowUs + SECOND_US;
          machine.step(
            s,
            input.kind === 'admin' ? { ...input, kind: 'request', deadlineUs } : input,
            nowUs,
            out,
          );
          if (s.store !== store) this.#onRestore(s, 'network');
        },
      },
    };
  }

  #onRestore({ store }: LogState, source: 'disk' | 'network'): void {
    const sessions = [...(store.clientTable?.sessions.values() ?? [])];
    if (sessions.some(({ results }) => results.size > 0)) this.restored[source]++;
    if (this.#settings.omitResults === source) for (const { results } of sessions) results.clear();
  }

  #after(us: number, callback: () => void): void {
    this.#driver.at(this.world.atUs + us, callback);
  }

  #injectFault(): void {
    const { world } = this;
    if (world.atUs > FAULTS_END_US) return;
    const { network } = this.#driver;
    const leader = this.states.find((s) => s.leader === s.config.self)?.config.self ?? 0;
    const kind = this.#random.pick(['crash', 'crash', 'isolate'] as const);
    const targets = this.#random.pick([[leader], [leader], [this.#random.pick(NODES)], NODES]);
    const links = targets.flatMap((a) =>
      NODES.flatMap(
        (b) =>
          [
            [a, b],
            [b, a],
          ] as const,
      ),
    );
    if (kind === 'crash') for (const node of targets) world.crash(node, this.#random.chance(1, 2));
    else for (const [from, to] of links) network.cut(from, to);
    this.#after(this.#random.between(50_000, 1_500_000), () => {
      if (kind === 'crash') for (const node of targets) world.restart(node);
      else for (const [from, to] of links) network.heal(from, to);
      this.#after(this.#random.between(500_000, 2_000_000), () => this.#injectFault());
    });
  }

  /** Sends a command to random nodes until `onResult` returns true. Timed-out attempts remain in flight. */
  #retry(command: () => Command, onResult: (result: Result) => boolean): void {
    const isFaulty = this.world.atUs < FAULTS_END_US;
    let isWaiting = true;
    this.#command = command();
    if (!isFaulty || this.#random.chance(3, 4))
      this.#callbacks.set(this.world.stepId + 1, (result) =>
        this.#after(0, () => (isWaiting &&= !onResult(result))),
      );
    const id = this.world.stepId + 1;
    if (!this.world.admin(this.#random.pick(NODES), [])) this.#callbacks.delete(id);
    // Some retries are late enough to outlast a short lease.
    const timeoutUs =
      isFaulty && this.#random.chance(1, 20) ? 4 * SECOND_US : this.#random.between(2_000, 400_000);
    this.#after(timeoutUs, () => {
      if (isWaiting) this.#retry(command, onResult);
      isWaiting = false;
    });
  }

  /** Opens a session that runs up to four increments at a time, and replaces it when it expires. */
  #startClient(nonce: string): void {
    const { leaseMs, withoutSessions = false } = this.#settings;
    const concurrency = this.#random.between(1, 4);
    const pending = new Set<number>();
    let last = 0;
    let isExpired = false;
    const increment = (session: string): void => {
      if (isExpired || this.world.atUs > FAULTS_END_US) return;
      const sequence = ++last;
      const name = `${session}/${sequence}`;
      const command = latin1Bytes(name);
      pending.add(sequence);
      this.#retry(
        () => {
          if (withoutSessions) return { f: 'getset', key: 'do', value: command };
          const acknowledged = Math.min(...pending) - 1;
          return toSessionCommand({ kind: 'apply', session, sequence, acknowledged, command });
        },
        (result) => {
          if (result.type === 'value') {
            const stored = withoutSessions ? result : decodeStoredResult(result.value as Bytes);
            this.acknowledged.set(name, Number(latin1Text((stored as { value: Bytes }).value)));
          } else if (result.type === 'error' && result.message === SESSION_EXPIRED_MESSAGE) {
            this.indeterminate.add(name);
            if (!isExpired) this.#startClient(nonce);
            isExpired = true;
          } else return false;
          pending.delete(sequence);
          this.#after(this.#random.below(50_000), () => increment(session));
          return true;
        },
      );
    };
    const run = (session: string): void => {
      for (let i = 0; i < concurrency; i++) increment(session);
    };
    if (withoutSessions) return run(nonce);
    this.#retry(
      () => toSessionCommand({ kind: 'open', nonce, leaseMs }),
      (result) => {
        if (result.type === 'value') run(latin1Text(result.value as Bytes));
        return result.type === 'value';
      },
    );
  }
}

describe.each(LOG_PROTOCOLS)('%s', (name) => {
  const timeout = 60_000 + 1_000 * SEEDS;

  test(`applies every increment exactly once in ${SEEDS} runs`, { timeout }, () => {
    const total = { increments: 0, disk: 0, network: 0 };
    for (let seed = 1; seed <= SEEDS; seed++) {
      const run = new Simulation(name, seed, { leaseMs: 60_000 });
      expect(run.findViolation(), `seed ${seed}`).toBeUndefined();
      expect(run.indeterminate.size, `seed ${seed}`).toBe(0);
      const tables = run.states.map(({ store }) => canonicalText(store.clientTable?.sessions));
      expect(new Set(tables).size, `seed ${seed}`).toBe(1);
      total.increments += run.acknowledged.size;
      total.disk += run.restored.disk;
      total.network += run.restored.network;
    }
    expect(total.increments).toBeGreaterThan(30 * SEEDS);
    expect(Math.min(total.disk, total.network)).toBeGreaterThan(SEEDS / 2);
  });

  test(
    'applies nothing twice when leases expire, and then frees all sessions and stops writing',
    { timeout },
    () => {
      let indeterminate = 0;
      for (let seed = 1; seed <= SEEDS; seed++) {
        const run = new Simulation(name, seed, { leaseMs: 1_000 });
        expect(run.findViolation(), `seed ${seed}`).toBeUndefined();
        indeterminate += run.indeterminate.size;
        run.runFor(2 * SECOND_US);
        expect(
          run.states.map(({ store }) => store.clientTable?.sessions.size),
          `seed ${seed}`,
        ).toEqual([0, 0, 0]);
        const written = run.world.hosts.map(({ disk }) => disk.lsn);
        run.runFor(2 * SECOND_US);
        expect(
          run.world.hosts.map(({ disk }) => disk.lsn),
          `seed ${seed}`,
        ).toEqual(written);
      }
      expect(indeterminate).toBeGreaterThan(0);
    },
  );

  test.for<[string, Partial<Settings>]>([
    ['retries without sessions', { withoutSessions: true }],
    ['snapshots on disk without results', { omitResults: 'disk' }],
    ['transferred snapshots without results', { omitResults: 'network' }],
  ])('detects %s', ([, settings]) => {
    let violation: string | undefined;
    for (let seed = 1; seed <= 40 && violation === undefined; seed++)
      violation = new Simulation(name, seed, { leaseMs: 60_000, ...settings }).findViolation();
    expect(violation).toMatch(/applied twice/);
  });
});
