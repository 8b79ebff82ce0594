/**
 * The conformance suite for link faults. Each supported shape is injected and its effect on operations is measured, and
 * each unsupported shape must be rejected with a reason. A runtime's test file calls `linksConform` with a function
 * that starts three nodes.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { NodeName, Outcome } from '../base/operation.ts';
import type { Injection, FaultReport, Link } from '../nemesis/fault.ts';
import type { System } from './system.ts';

export interface LinkConformance {
  readonly name: string;
  /** Starts three nodes, n1 to n3, that store registers. */
  open(): Promise<System>;
  /** The reason why this machine cannot run the suite, if any. */
  readonly unavailable?: string | undefined;
}

const NODES: readonly NodeName[] = ['n1', 'n2', 'n3'];
const LINKS: readonly Link[] = NODES.flatMap((from) =>
  NODES.filter((to) => to !== from).map((to): Link => [from, to]),
);
const MS = 1e6;

/** A write is acknowledged after one message to the other nodes and one back. */
const TRIPS = 2;
const KBIT = 512;
const BYTES_PER_MS = KBIT / 8;
/** The number of bytes that a rate-limited link passes in one burst. */
const BURST_BYTES = 3_200;
/** Heartbeats queue behind this value, so a larger one would cost a node its lease and its membership. */
const BIG_BYTES = 3_000;
const BIG_VALUE = 'x'.repeat(BIG_BYTES);

/** The per-packet shapes and the counter that proves each. TCP recovers from all of them, so operations continue. */
const PACKETS = [
  ['reorder', { percent: 30, delayMs: 15 }, 'packetsReordered'],
  ['duplicate', { percent: 40 }, 'packetsDuplicated'],
  ['corrupt', { percent: 8 }, 'packetsExposed'],
] as const;

/** Registers the suite with vitest. */
export function linksConform({ name, open, unavailable }: LinkConformance): void {
  const reason = unavailable === undefined ? '' : ` (skipped: ${unavailable})`;
  describe.skipIf(unavailable !== undefined)(`links of ${name} conform${reason}`, () => {
    let driver: Driver;
    beforeAll(async () => {
      driver = new Driver(await open());
    });
    afterAll(() => driver.system.stop());

    /** Defines a test for a shape. If the system does not support it, the test checks that it is rejected. */
    const check = (shape: string, title: string, body: () => Promise<void>): void =>
      test(`${shape}: ${title}, or is rejected with a reason`, async () => {
        const unable = driver.system.capabilities[`link:${shape}`];
        if (unable === undefined) return body();
        expect(unable).toMatch(/\w+ \w+/);
        const report = await driver.inject(shape, {});
        expect(report).toMatchObject({ bitten: false, error: expect.stringMatching(/\w+ \w+/) });
        // The rejected fault must not be active.
        expect((await driver.undo()).error).toMatch(/fault 1 is not active/);
      });

    check('delay', 'delays every write until it is healed', async () => {
      for (const distribution of [0, 1, 2]) {
        const params = { delayMs: 60, jitterMs: distribution === 0 ? 0 : 6, distribution };
        const report = await driver.inject('delay', params);
        expect(report.error).toBeUndefined();
        // A normal distribution may yield up to four jitters less on each trip.
        const minimum = TRIPS * (60 - 4 * params.jitterMs);
        for (const ms of await driver.writes(3)) expect(ms).toBeGreaterThanOrEqual(minimum);
        const last = await driver.undo();
        expect(last.bitten).toBe(true);
        expect(await driver.quickest(minimum)).toBeLessThan(minimum);
      }
    });

    check('delay', 'applies once per write if it affects one direction', async () => {
      await driver.inject('delay', { delayMs: 80, jitterMs: 0 }, [
        ['n1', 'n2'],
        ['n1', 'n3'],
      ]);
      const times = await driver.writes(3);
      for (const ms of times) expect(ms).toBeGreaterThanOrEqual(80);
      expect(await driver.quickest(160)).toBeLessThan(160);
      await driver.undo();
    });

    check('rate', 'slows down a write that exceeds the limit', async () => {
      const count = 12;
      const report = await driver.inject('rate', { kbit: KBIT });
      expect(report.error).toBeUndefined();
      const [first = 0, ...rest] = await driver.writes(count, BIG_VALUE);
      const minimum = (count * BIG_BYTES - BURST_BYTES) / BYTES_PER_MS;
      expect(rest.reduce((sum, ms) => sum + ms, first)).toBeGreaterThanOrEqual(minimum);
      expect((await driver.undo()).bitten).toBe(true);
      expect(await driver.quickest(BIG_BYTES / BYTES_PER_MS, BIG_VALUE)).toBeLessThan(
        BIG_BYTES / BYTES_PER_MS,
      );
    });

    check('delay', 'adds up with a second delay, which outlives the first', async () => {
      await driver.inject('delay', { delayMs: 40, jitterMs: 0 }, LINKS, 1);
      await driver.inject('delay', { delayMs: 50, jitterMs: 0 }, LINKS, 2);
      for (const ms of await driver.writes(2)) expect(ms).toBeGreaterThanOrEqual(TRIPS * 90);
      expect((await driver.undo(1)).bitten).toBe(true);
      for (const ms of await driver.writes(2)) expect(ms).toBeGreaterThanOrEqual(TRIPS * 50);
      expect(await driver.quickest(TRIPS * 90)).toBeLessThan(TRIPS * 90);
      expect((await driver.undo(2)).bitten).toBe(true);
    });

    for (const [shape, params, counter] of PACKETS)
      check(shape, 'is counted, and TCP recovers from it', async () => {
        expect((await driver.inject(shape, params)).error).toBeUndefined();
        await driver.writes(40);
        const last = await driver.undo();
        // A kernel that duplicates with netem does not count the duplicates.
        const counted = last.counters[counter] ?? last.counters['packetsExposed'] ?? 0;
        expect(counted).toBeGreaterThan(0);
        expect(last.bitten).toBe(true);
        await driver.writes(1);
      });
  });
}

/** Runs operations and faults against one system sequentially. */
class Driver {
  readonly system: System;
  #key = 0;

  constructor(system: System) {
    this.system = system;
  }

  inject(
    shape: string,
    params: Readonly<Record<string, number>>,
    links: readonly Link[] = LINKS,
    id = 1,
  ): Promise<FaultReport> {
    const fault: Injection = {
      id,
      kind: 'link',
      shape,
      atNs: 0,
      forNs: 0,
      nodes: [],
      links,
      params,
    };
    return new Promise((done) => this.system.inject(fault, done));
  }

  undo(id = 1): Promise<FaultReport> {
    return new Promise((done) => this.system.undo(id, done));
  }

  /** Performs `count` acknowledged writes on n1 and returns the latency of each in milliseconds. */
  async writes(count: number, value: number | string = 1): Promise<number[]> {
    const session = this.system.session('n1');
    const times: number[] = [];
    try {
      await new Promise<void>((done) => session.onUp(done));
      for (let tries = 0; times.length < count && tries < count + 40; tries++) {
        const startedAt = this.system.nowNs();
        const op = { f: 'write', key: ++this.#key, value };
        const outcome = await new Promise<Outcome>((done) => session.submit(op, done));
        if (outcome.type === 'ok') times.push((this.system.nowNs() - startedAt) / MS);
        // The connection may need to be re-established.
        else await new Promise<void>((done) => void this.system.at(startedAt + 100 * MS, done));
      }
    } finally {
      session.close();
    }
    expect(times).toHaveLength(count);
    return times;
  }

  /** Writes until one write is faster than `thanMs`, at most 30 times, and returns the lowest latency. */
  async quickest(thanMs: number, value: number | string = 1): Promise<number> {
    let minimum = Number.POSITIVE_INFINITY;
    for (let tries = 0; tries < 30 && minimum >= thanMs; tries++)
      minimum = Math.min(minimum, ...(await this.writes(1, value)));
    return minimum;
  }
}
