import { describe, expect, test } from 'vitest';
import { Reader, Writer } from '../../../base/bytes.ts';
import { TEST_SEED, cases } from '../../../base/cases.case.ts';
import { random } from '../../../base/random.ts';
import { craq } from '../craq/craq.ts';
import { hermes } from '../hermes/hermes.ts';
import type { Core } from '../hermes/state.ts';
import { sweepView } from '../next-view.ts';
import type { Protocol } from '../protocol.ts';
import { Cluster, type Flight, toWrite } from './cluster.case.ts';
import type { Chunk, ChunkRequest } from './messages.ts';
import { TRANSFER_TIMER } from './receiver.ts';
import { POSITIONS } from './row-hash.ts';

const isChunk = ({ message }: Flight): boolean => message.kind === 'CHUNK';
const isRequest = ({ message }: Flight): boolean => message.kind === 'CHUNK_REQ';

function fill(cluster: Cluster, count: number, bytes = 1, prefix = 'k'): void {
  for (let i = 0; i < count; i++) cluster.write(0, `${prefix}${i}`, `${i}`.padEnd(bytes, 'x'));
}

/** Stops n3, lets `meanwhile` run without it, and admits it as a shadow. */
function rejoin(cluster: Cluster, meanwhile: () => void = () => {}): void {
  cluster.stop(2);
  cluster.change([0, 1]);
  cluster.deliver();
  meanwhile();
  cluster.start(2);
  cluster.change([0, 1], [2]);
}

function restartAll(cluster: Cluster, meanwhile: () => void, ids = [0, 1, 2]): void {
  cluster.stop(0, 1, 2);
  meanwhile();
  for (const id of ids) cluster.start(id);
  cluster.change(ids);
}

/** Completes a transfer, and returns the chunks that cover some keys. */
function collectChunks(cluster: Cluster): Chunk[] {
  const chunks: Chunk[] = [];
  cluster.deliver((flight) => {
    const chunk = flight.message as Chunk;
    if (isChunk(flight) && chunk.end > chunk.start) chunks.push(chunk);
    return true;
  });
  return chunks;
}

describe.each<Protocol>([hermes, craq])('$name', (protocol) => {
  describe('a shadow', () => {
    test('without a log copies all keys, in chunks of limited size', () => {
      const cluster = new Cluster(protocol);
      fill(cluster, 1200);
      rejoin(cluster, () => (cluster.logs[2] = []));
      expect(collectChunks(cluster).map(({ items }) => items.length)).toEqual([512, 512, 176]);
      expect(cluster.dump(2)).toEqual(cluster.dump(0));
      expect(cluster.core(2).transfer).toMatchObject({ done: true, keys: 1200, of: 1200 });

      const large = new Cluster(protocol);
      fill(large, 8, 100 * 1024);
      rejoin(large, () => (large.logs[2] = []));
      expect(collectChunks(large).map(({ items }) => items.length)).toEqual([2, 2, 2, 2]);
    });

    test('receives under 2% of the data if few keys have changed', () => {
      const cluster = new Cluster(protocol);
      fill(cluster, 10_000, 100);
      const logLength = cluster.logs[2]!.length;
      rejoin(cluster, () => fill(cluster, 2, 90));
      cluster.deliver();
      expect(cluster.dump(2)).toEqual(cluster.dump(0));
      expect(cluster.transferBytes).toBeLessThan(0.02 * 10_000 * 100);
      expect(cluster.logs[2]!.length - logLength).toBeLessThan(20);
    });

    test('mirrors its source through lost messages, updates and restarts', () => {
      for (let seed = TEST_SEED; seed < TEST_SEED + cases(400, 40); seed++) {
        const rng = random(seed);
        const options = protocol === hermes ? { chunkKeys: rng.pick([1, 3, 512]) } : {};
        const cluster = new Cluster(protocol, options);
        const keyCount = rng.pick([3, 40, 300]);
        const model: Record<string, string> = {};
        const update = (): void => {
          const key = `k${rng.below(keyCount)}`;
          const value = rng.chance(1, 4)
            ? null
            : `${rng.below(1e6)}`.padEnd(rng.pick([1, 900]), 'x');
          const result = cluster.request(rng.below(2), toWrite(key, value));
          cluster.deliver((flight) => !isChunk(flight) && !isRequest(flight));
          expect(result(), `seed ${seed}`).toBeDefined();
          if (value === null) delete model[key];
          else model[key] = value;
        };
        const updateSome = (): void =>
          Array.from({ length: rng.below(2 * keyCount) }).forEach(update);
        updateSome();
        // These updates never leave n3, so they must not survive.
        if (protocol === hermes)
          for (let i = 0; i < 3; i++)
            cluster.request(2, toWrite(`k${rng.below(2 * keyCount)}`, 'lost'));
        for (let rounds = rng.between(1, 3); rounds > 0; rounds--) {
          rejoin(cluster, () => {
            updateSome();
            if (protocol === hermes && rng.chance(1, 2)) cluster.install(sweepView(cluster.view));
            updateSome();
          });
          while (cluster.core(2).transfer?.done !== true && (rounds === 1 || rng.chance(9, 10))) {
            if (rng.chance(1, 3)) update();
            if (rng.chance(1, 10)) cluster.flights = [];
            if (cluster.flights.length === 0)
              cluster.step(2, { kind: 'timer', timer: TRANSFER_TIMER });
            cluster.deliver(() => true, 1);
          }
        }
        expect(cluster.dump(2), `seed ${seed}`).toEqual(model);
        cluster.start(2);
        expect(cluster.dump(2), `the log of seed ${seed}`).toEqual(model);
      }
    });

    test('keeps every key in its log while it copies', () => {
      const cluster = new Cluster(protocol);
      fill(cluster, 1200);
      rejoin(cluster, () => fill(cluster, 1200, 8));
      cluster.deliver(() => true, 2);
      expect(cluster.core(2).transfer?.done).toBe(false);
      cluster.start(2);
      const lengths = new Set(Object.values(cluster.dump(2)).map(({ length }) => length === 8));
      expect(Object.keys(cluster.dump(2))).toHaveLength(1200);
      expect(lengths).toEqual(new Set([true, false]));
    });

    test('ignores duplicate chunks and those of another epoch, and resumes from another source', () => {
      const cluster = new Cluster(protocol, protocol === craq ? { copyAttempts: 1 } : {});
      fill(cluster, 600);
      rejoin(cluster, () => (cluster.logs[2] = []));
      cluster.deliver(isRequest);
      const first = cluster.flights.pop()!;
      cluster.flights = [{ ...first, message: { ...(first.message as Chunk), epoch: 1 } as Chunk }];
      cluster.deliver();
      expect(cluster.dump(2)).toEqual({});
      cluster.flights = [first, first];
      cluster.deliver(isChunk);
      expect(cluster.flights).toMatchObject([{ to: first.from.id }]);
      cluster.flights = [];
      cluster.step(2, { kind: 'timer', timer: TRANSFER_TIMER });
      expect(cluster.flights).toMatchObject([{ to: 1 - first.from.id }]);
      cluster.flights = [];
      cluster.change([0, 1], [2]);
      expect(collectChunks(cluster).map(({ items }) => items.length)).toEqual([88]);
      cluster.change([0, 1, 2]);
      expect(cluster.core(2).transfer).toBeUndefined();
    });

    test('keeps a log with a committed update that the members have lost', () => {
      const cluster = new Cluster(protocol);
      fill(cluster, 5);
      const backups = structuredClone(cluster.logs);
      cluster.write(0, 'k1', 'acknowledged');
      // A validation is logged with the next change.
      cluster.write(0, 'k2', 'next');
      restartAll(cluster, () => cluster.logs.splice(0, 2, backups[0]!, backups[1]!), [0, 1]);
      cluster.deliver();
      rejoin(cluster);
      cluster.deliver();
      expect(cluster.events[2]).toContain('log-conflicts');
      cluster.start(2);
      expect(cluster.core(2).log.status.condition).toBe('conflicting');
      expect(cluster.dump(2)['k1']).toBe('acknowledged');
    });
  });

  describe('heirs', () => {
    test.for([0, 1, 2])(
      'repair the shortened log of node %i before any of them can write',
      (victim) => {
        const cluster = new Cluster(protocol);
        fill(cluster, 100);
        cluster.write(0, 'k3', null);
        const expected = cluster.dump(0);
        restartAll(cluster, () => (cluster.logs[victim]!.length >>= 1));
        expect(cluster.request(victim, { f: 'get', key: 'k99' })()).toMatchObject({
          code: 'NOTSERVING',
        });
        cluster.deliver();
        for (const id of [0, 1, 2]) {
          expect(cluster.dump(id)).toEqual(expected);
          expect(cluster.events[id]!.includes('log-damaged')).toBe(id === victim);
          expect(cluster.core(id).log.status).toEqual({ epoch: 2, condition: 'intact' });
        }
        expect(cluster.write(victim, 'k0', 'new')).toEqual({ type: 'done' });
      },
    );

    test('report no damage for an update that only some logs have', () => {
      const cluster = new Cluster(protocol);
      fill(cluster, 3);
      cluster.request(0, toWrite('k1', 'incomplete'));
      cluster.deliver(({ to }) => to === 1, 1);
      restartAll(cluster, () => {});
      cluster.deliver();
      expect(cluster.events.flat()).not.toContain('log-damaged');
      expect(cluster.dump(2)).toEqual(cluster.dump(0));
    });
  });

  test('understands the transfer of the previous release', () => {
    const { decode, encodeForPrevious } = protocol.messages;
    const [requestFrame, chunks] =
      protocol === hermes
        ? [19, { 20: '0201016101016b010701016b0200010276020001' }]
        : [
            22,
            { 23: '0201016101016b0101027601016b0107', 24: '0201016101016b010102760001016b0107' },
          ];
    const request = decode(
      requestFrame,
      new Reader(Buffer.from('02010161', 'hex')),
    ) as ChunkRequest;
    expect(request).toMatchObject({ kind: 'CHUNK_REQ', epoch: 2, lastKey: 'a', isPrevious: true });
    const w = new Writer();
    expect(encodeForPrevious!(request, w)).toBe(requestFrame);
    expect(Buffer.from(w.view()).toString('hex')).toBe('02010161');
    for (const [frame, hex] of Object.entries(chunks))
      expect(decode(Number(frame), new Reader(Buffer.from(hex, 'hex')))).toMatchObject({
        kind: 'CHUNK',
        end: POSITIONS,
        items: [{ key: 'k' }],
        keyRange: { after: 'a', last: 'k' },
      });
  });
});

test.for([0, 1, 2])('heirs ignore the log of node %i if it predates a sweep', (victim) => {
  const cluster = new Cluster(hermes);
  for (let i = 0; i < 5; i++)
    for (const key of ['deleted', 'rewritten']) cluster.write(0, key, 'old');
  const backup = [...cluster.logs[victim]!];
  for (const key of ['deleted', 'rewritten']) cluster.write(0, key, null);
  cluster.install(sweepView(cluster.view));
  cluster.write(0, 'rewritten', 'new');
  restartAll(cluster, () => (cluster.logs[victim] = backup));
  cluster.deliver();
  for (const id of [0, 1, 2]) expect(cluster.dump(id)).toEqual({ rewritten: 'new' });
  expect(cluster.events.flat()).not.toContain('log-conflicts');
});

test('an heir that has drained for a sweep issues no update in that view', () => {
  const cluster = new Cluster(hermes);
  const hold = () => cluster.step(0, { kind: 'admin', id: 0, command: { f: 'hold' } });
  const hasDrained = () => (cluster.core(0) as Core).hold === 'drained';
  restartAll(cluster, () => {});
  hold();
  expect(hasDrained()).toBe(false);
  cluster.deliver();
  hold();
  expect(hasDrained()).toBe(true);
  expect(cluster.write(0, 'k', 'new')).toBeUndefined();
});
