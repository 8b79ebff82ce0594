/** Adds a node to stores of two sizes and compacts their logs, and compares the work of the most expensive steps. */
import { afterEach, expect, test } from 'vitest';
import { Writer } from '../../base/bytes.ts';
import { latin1Text } from '../../base/encodings.ts';
import { random } from '../../base/random.ts';
import type { Config, Effects } from '../protocols/machine.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { LOG_PROTOCOLS } from '../protocols/rsm/log-protocols.ts';
import type { MachineStatus } from '../protocols/status.ts';
import { KeyTable } from '../table/key-table.ts';
import { Driver } from './driver.ts';
import { RELIABLE_LINK } from './network.case.ts';
import { Network } from './network.ts';
import { NO_DEADLINE } from './step.ts';
import { World } from './world.ts';

const SMALL_KEYS = 8_000;
const LARGE_KEYS = 3 * SMALL_KEYS;
const BATCH_KEYS = 200;
const TIMEOUT_US = 10_000_000;
const JOINING = 3;
const WIRE = { keyPrefix: '', elementBytes: 0, numbered: false, valueBytes: 100 };

/** Every access to a row calls `offset`, and every write to a buffer calls `reserve`. */
const { offset } = KeyTable.prototype;
const { reserve } = Writer.prototype;
const work = { rows: 0, bytes: 0 };

function countWork(): void {
  KeyTable.prototype.offset = function (row) {
    work.rows++;
    return offset.call(this, row);
  };
  Writer.prototype.reserve = function (bytes) {
    work.bytes += bytes;
    return reserve.call(this, bytes);
  };
}

afterEach(() => {
  KeyTable.prototype.offset = offset;
  Writer.prototype.reserve = reserve;
});

class Cluster {
  /** The most work that one step has done. */
  readonly most = { rows: 0, bytes: 0 };
  checkpoints = 0;
  /** The number of snapshot chunks that the network still carries. */
  chunkBudget = Infinity;
  readonly world: World;
  readonly #protocol: Protocol;
  readonly #driver: Driver;
  readonly #sentNames = new Set<string>();

  constructor(name: string, options: Config['options'], wire = WIRE) {
    const protocol = (this.#protocol = loadProtocol(name) as Protocol);
    const step: typeof protocol.machine.step = (s, input, nowUs, out) => {
      Object.assign(work, { rows: 0, bytes: 0 });
      protocol.machine.step(s, input, nowUs, this.#observe(out));
      this.most.rows = Math.max(this.most.rows, work.rows);
      this.most.bytes = Math.max(this.most.bytes, work.bytes);
    };
    const timing = scaledTiming(protocol);
    this.world = new World(
      { ...protocol, machine: { ...protocol.machine, step } },
      { nodes: 3, timing, options, bugs: [], seed: 1, keys: [], wire },
      { checkEvery: 0, history: false, record: false },
    );
    this.#driver = new Driver(this.world, new Network(4, RELIABLE_LINK, random(1)));
    this.runUntil(() => [0, 1, 2].every((id) => this.status(id).state === 'serving'));
  }

  status(id: number): MachineStatus {
    return this.#protocol.machine.status(this.world.hosts[id]?.state, this.world.nowUs(id));
  }

  read(id: number, key: number): string {
    const { value } = this.#protocol.peek(this.world.hosts[id]?.state, String(key));
    return value === null ? 'nil' : latin1Text(value);
  }

  runUntil(isDone: () => boolean): void {
    this.#driver.run(this.world.atUs + TIMEOUT_US, isDone);
    expect(isDone()).toBe(true);
  }

  write(firstKey: number, count: number, value: number): void {
    for (let first = firstKey; first < firstKey + count; first += BATCH_KEYS) {
      for (let i = 0; i < Math.min(count, BATCH_KEYS); i++)
        this.world.request(0, i, { f: 'write', key: first + i, value }, NO_DEADLINE);
      this.runUntil(() => this.world.ledger.open.size === 0);
    }
  }

  /** The link loses nothing, so a filter may drop every message whose name it has seen. */
  #observe(out: Effects<unknown, unknown>): Effects<unknown, unknown> {
    return {
      quiet: true,
      send: (...args) => out.send(...args),
      sendUnlessInTransit: (to, message, { name, isRetransmission }, after) => {
        const id = `${to} ${name}`;
        if (name.startsWith('PIECE') && !this.#sentNames.has(id) && this.chunkBudget-- <= 0) return;
        if (isRetransmission || !this.#sentNames.has(id)) out.send(to, message, after);
        this.#sentNames.add(id);
      },
      reply: (...args) => out.reply(...args),
      append: (record) => out.append(record),
      checkpoint: (records) => (this.checkpoints++, out.checkpoint(records)),
      compact: (...args) => (this.checkpoints++, out.compact?.(...args) === true),
      reborn: () => out.reborn(),
      setTimer: (...args) => out.setTimer(...args),
      cancelTimer: (id) => out.cancelTimer(id),
      event() {},
    };
  }
}

function measure(name: string, keys: number): Cluster['most'] {
  // A step of Hermes or CRAQ hashes up to 4 MiB, which must be less than the small store has.
  const valueBytes = name === 'hermes' || name === 'craq' ? 600 : WIRE.valueBytes;
  const cluster = new Cluster(name, { checkpointBytes: 0 }, { ...WIRE, valueBytes });
  cluster.write(0, keys, 0);
  cluster.checkpoints = 0;
  // Hermes and CRAQ write a checkpoint when the log has twice the size of the data.
  cluster.write(0, 6_000, 1);
  for (let round = 0; cluster.checkpoints < 3 && round < 2; round++) cluster.write(0, keys, 1);
  expect(cluster.checkpoints).toBeGreaterThanOrEqual(3);
  cluster.world.add();
  cluster.world.admin(JOINING, ['JOIN']);
  const progress: number[] = [];
  // One write per round trip leaves the new node a backlog that costs less than a chunk.
  for (let round = 0; cluster.status(JOINING).state !== 'serving'; round++) {
    expect(round).toBeLessThan(keys);
    cluster.write((round * 997) % keys, 1, 2 + round);
    const { transfer } = cluster.status(JOINING);
    if (transfer?.progress !== undefined) progress.push(transfer.progress);
  }
  expect(progress).toEqual(progress.toSorted((a, b) => a - b));
  expect(new Set(progress).size).toBeGreaterThan(1);
  const endUs = cluster.world.atUs + 1_000_000;
  cluster.runUntil(() => cluster.world.atUs >= endUs);
  const list = (id: number): string =>
    Array.from({ length: keys }, (_, key) => cluster.read(id, key)).join();
  expect(list(0).includes('nil')).toBe(false);
  expect(list(JOINING) === list(0)).toBe(true);
  return cluster.most;
}

test.each(['hermes', 'craq', ...LOG_PROTOCOLS])(
  'no step of %s does more work in a store that is three times as large',
  { timeout: 120_000 },
  (name) => {
    countWork();
    const small = measure(name, SMALL_KEYS);
    const large = measure(name, LARGE_KEYS);
    expect(small.rows).toBeGreaterThan(0);
    expect(large.rows).toBeLessThanOrEqual(1.25 * small.rows);
    expect(large.bytes).toBeLessThanOrEqual(1.25 * small.bytes);
  },
);

test.each([...LOG_PROTOCOLS])(
  'a new node of %s catches up although a compaction is due during every transfer',
  { timeout: 60_000 },
  (name) => {
    const cluster = new Cluster(name, { compact: 1_500, compactRatio: 256 });
    cluster.write(0, LARGE_KEYS, 0);
    cluster.world.add();
    cluster.world.admin(JOINING, ['JOIN']);
    const getLastIndex = (id: number): number => Number(cluster.status(id).facts?.['last']);
    const hasCaughtUp = (): boolean => getLastIndex(0) - getLastIndex(JOINING) <= BATCH_KEYS;
    for (let round = 0; round < 150 && !hasCaughtUp(); round++) {
      cluster.chunkBudget = 2;
      cluster.write(0, BATCH_KEYS, round);
    }
    expect(hasCaughtUp()).toBe(true);
  },
);
