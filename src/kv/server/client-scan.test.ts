import { describe, expect, test } from 'vitest';
import { Writer } from '../../base/bytes.ts';
import { cases } from '../../base/cases.case.ts';
import { latin1Bytes } from '../../base/encodings.ts';
import type { Result, StringCommand } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import { type Reply, ReplyParser } from '../../cluster/wire/resp.ts';
import { craq } from '../protocols/craq/craq.ts';
import { hermesDataPath } from '../protocols/hermes/data-path.ts';
import type { Core } from '../protocols/hermes/state.ts';
import type { ListedTable } from '../protocols/listed-table.ts';
import { firstView } from '../protocols/membership.ts';
import { sweepView } from '../protocols/next-view.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { type Node, ScriptWorld } from '../protocols/script/script-world.ts';
import { solo } from '../protocols/solo/solo.ts';
import { drawCursorBase, MAX_PAGE_KEYS, MAX_PAGE_ROWS, scan } from './client-scan.ts';
import type { HostRequest, HostResult } from './host-command.ts';
import { startHosts } from './hosts.case.ts';
import { Connection, eventually, show } from './replicas.case.ts';

const BASE = drawCursorBase();

function callScan(table: ListedTable, line: string, state = 'serving'): HostResult {
  const words = line.split(' ');
  const replica = { keyTable: () => table, state: () => state, cursorBase: BASE };
  return scan({ replica, words, args: words.map(latin1Bytes) } as unknown as HostRequest);
}

/** Splits a reply into its cursor and its keys. */
function parsePage(reply: Reply): [cursor: string, keys: string[]] {
  const [, cursor, keys] = /^\[(\d+) \[(.*)\]\]$/.exec(show(reply)) ?? expect.fail(show(reply));
  return [cursor!, keys === '' ? [] : keys!.split(' ')];
}

/** An update, with the steps in which it began and completed. */
interface Update {
  readonly isSet: boolean;
  readonly start: number;
  end: number;
}

/** Runs iterations on the first node, while updates, sweeps and other view changes are in progress. */
class Scenario {
  readonly counts = { iterations: 0, sweeps: 0, required: 0, forbidden: 0 };
  readonly #rng: Random;
  readonly #world: ScriptWorld;
  readonly #callbacks: ((result: Result) => void)[] = [];
  readonly #updates = new Map<string, Update[]>();
  #view = firstView([0, 1, 2]);
  #step = 0;

  constructor(protocol: Protocol, seed: number) {
    this.#rng = random(seed);
    const config = { protocol, nodes: 3, bugs: new Set<string>(), options: {} };
    this.#world = new ScriptWorld({ ...config, autoReincarnate: false }, false, {
      replied: (_, id, result) => this.#callbacks[id - 1]?.(result),
      began() {},
      sent() {},
      emitted() {},
      ended() {},
      dropped() {},
      crashed() {},
      broke() {},
    });
  }

  iterate(): void {
    const start = ++this.#step;
    const found = new Set<string>();
    let cursor = '0';
    do {
      const [next, keys] = parsePage(this.#scan(`${cursor} COUNT ${this.#rng.between(1, 6)}`));
      for (const key of keys) found.add(key);
      cursor = next;
      for (let i = this.#rng.below(40); i > 0 && cursor !== '0'; i--) this.#advance();
    } while (cursor !== '0');
    this.counts.iterations++;
    for (const [key, updates] of this.#updates) {
      const outcomes = listOutcomes(updates, start);
      if (outcomes.size > 1) continue;
      this.counts[outcomes.has(true) ? 'required' : 'forbidden']++;
      expect(found.has(key), key).toBe(outcomes.has(true));
    }
    for (let i = 0; i < 60; i++) this.#advance();
  }

  #scan(line: string): Reply {
    const node = this.#world.nodes[0]!;
    const page = callScan(this.#world.protocol.keyTable!(node.state), line);
    if (page === 'close' || !('commands' in page)) return page as Reply;
    const results: Result[] = [];
    let missing = page.commands.length;
    for (const [i, command] of page.commands.entries())
      this.#submit(node, command as StringCommand, (result) => {
        results[i] = result;
        missing--;
      });
    for (let steps = 0; missing > 0; steps++) {
      if (steps === 10_000) throw new Error('The reads do not complete');
      this.#advance(steps >= 50);
    }
    const w = new Writer();
    page.write(w, results, 2);
    const parser = new ReplyParser();
    parser.push(w.view());
    return parser.next()!;
  }

  #submit(node: Node, command: StringCommand, take: (result: Result) => void): void {
    const id = this.#callbacks.push(take);
    this.#world.step(node, { kind: 'request', id, command, deadlineUs: Infinity });
  }

  /** With `isQuiet`, only messages and timers are processed, so that pending requests complete. */
  #advance(isQuiet = false): void {
    const rng = this.#rng;
    const world = this.#world;
    const node = rng.pick(world.nodes);
    this.#step++;
    if (!isQuiet && rng.chance(1, 10)) this.#update(node);
    else if (!isQuiet && rng.chance(1, 40)) this.#changeView();
    else if (world.flights.length > 0) world.deliver(world.take(rng.pick(world.flights)));
    else if (node.timers.size > 0) world.fire(node, rng.pick([...node.timers.keys()]));
    world.lines = [];
  }

  #update(node: Node): void {
    // The set of keys grows, so that new keys take the rows that sweeps have freed.
    const key = `k${this.#rng.below(Math.min(40, 10 + (this.#step >> 6)))}`;
    const update = { isSet: this.#rng.chance(3, 5), start: this.#step, end: Infinity };
    this.#updates.set(key, [...(this.#updates.get(key) ?? []), update]);
    const command: StringCommand = update.isSet
      ? { f: 'set', key, value: latin1Bytes('v') }
      : { f: 'delete', key };
    this.#submit(node, command, (result) => {
      if (result.type !== 'error') update.end = this.#step;
    });
  }

  /** Holds back updates, or installs the next view, which is that of a sweep if all nodes have drained. */
  #changeView(): void {
    const { nodes } = this.#world;
    const cores = nodes.map(({ state }) => (state as { core: Core }).core);
    const isSweep = cores.every(({ hold }) => hold === 'drained');
    const holds = !isSweep && this.#rng.chance(3, 4);
    if (isSweep) this.counts.sweeps++;
    if (!holds)
      this.#view = isSweep ? sweepView(this.#view) : { ...this.#view, epoch: this.#view.epoch + 1 };
    const command = holds ? { f: 'hold' } : { f: 'view', view: this.#view };
    for (const node of nodes) this.#world.step(node, { kind: 'admin', id: -1, command });
  }
}

/** The reference: returns whether a key may have existed, or been absent, at some time since `start`. */
function listOutcomes(updates: readonly Update[], start: number): Set<boolean> {
  const completed = updates.filter(({ end }) => end < start);
  const current = updates.filter(({ end }) => !completed.some((later) => end < later.start));
  return new Set([...current.map(({ isSet }) => isSet), ...(completed.length > 0 ? [] : [false])]);
}

test.each<Protocol>([hermesDataPath, craq.dataPath!])(
  '$name: an iteration returns the keys that exist throughout, and none that is absent throughout',
  (protocol) => {
    const totals = { required: 0, forbidden: 0, sweeps: 0 };
    for (let seed = 1; seed <= cases(16); seed++) {
      const scenario = new Scenario(protocol, seed);
      for (let i = 0; i < 12; i++) scenario.iterate();
      for (const name of ['required', 'forbidden', 'sweeps'] as const)
        totals[name] += scenario.counts[name];
    }
    expect(Math.min(totals.required, totals.forbidden)).toBeGreaterThan(10 * cases(16));
    if (protocol === hermesDataPath) expect(totals.sweeps).toBeGreaterThan(cases(16));
  },
);

describe('the work of one call', () => {
  function countRows(key: string | undefined, options: string): number {
    let rows = 0;
    const keyAt = (): string | undefined => {
      rows++;
      return key;
    };
    void callScan({ size: 1e6, rowCount: 1e6, keyAt }, `0 COUNT 1000000000 ${options}`.trim());
    return rows;
  }

  test('is bounded in keys, free rows, bytes and steps of the pattern', () => {
    expect(countRows('k', '')).toBe(MAX_PAGE_KEYS);
    expect(countRows(undefined, '')).toBe(MAX_PAGE_ROWS);
    expect(countRows('k'.repeat(1e6), '')).toBe(1);
    expect(countRows('a'.repeat(2000), `MATCH *${'a'.repeat(1000)}b`)).toBe(1);
  });

  test('ends with an error if one match takes too long', () => {
    const table = { size: 1, rowCount: 1, keyAt: () => 'a'.repeat(1e6) };
    const reply = callScan(table, `0 MATCH *${'a'.repeat(1e5)}b`) as Reply;
    expect(show(reply)).toBe('-ERR the pattern is too slow to match a key of 1000000 bytes');
  });
});

test.each([
  ['no-lease', 'NOTSERVING'],
  ['joining', 'NOTSERVING'],
  ['not-member', 'NOTSERVING'],
  ['left', 'NOTSERVING'],
  ['lost', 'LOST'],
])('an empty replica that is %s responds with %s', (state, code) => {
  const table = { size: 0, rowCount: 0, keyAt: () => undefined };
  expect(callScan(table, '0', state)).toMatchObject({ type: 'error', code });
});

describe('on a replica', () => {
  test('follows the order of a pipeline, and rejects the cursor of another replica', async () => {
    await using cluster = await startHosts(hermesDataPath, [{}, {}]);
    await eventually(async () => cluster.hosts.every((host) => host.status().links.length === 1));
    await using a = await Connection.open(cluster.hosts[0]!.port!);
    await using b = await Connection.open(cluster.hosts[1]!.port!);
    const lines = ['SCAN 0', 'SCAN 0', 'SET x 1', 'SCAN 0', 'DEL x', 'SADD y 1', 'SCAN 0', 'PING'];
    a.socket.cork();
    const replies = Promise.all(lines.map((line) => a.command(line)));
    a.socket.uncork();
    expect((await replies).join(' ')).toBe('[0 []] [0 []] OK [0 [x]] :1 :1 [0 [y]] PONG');
    const [cursor] = parsePage(await a.call('SCAN', '0', 'COUNT', '1'));
    expect(Number.isSafeInteger(Number(cursor))).toBe(true);
    expect(await a.command(`SCAN ${cursor}`)).toBe('[0 [y]]');
    expect(await b.command(`SCAN ${cursor}`)).toMatch(/^-ERR invalid cursor: /);
  });

  test('is rejected with a reason by other protocols', async () => {
    await using cluster = await startHosts(solo, [{}]);
    await using client = await Connection.open(cluster.hosts[0]!.port!);
    expect(await client.command('SCAN 0')).toMatch(/^-ERR SCAN is supported only by /);
  });
});
