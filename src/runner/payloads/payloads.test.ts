import { deflateSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Definite, type Op, type Outcome, type Value } from '../../base/operation.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import type { Target } from '../../cluster/target.ts';
import type { Client } from '../../cluster/target/client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { recordInMemory } from '../../history/recorder.ts';
import { buildHeader } from '../plan/history-header.ts';
import type { Plan } from '../plan/plan.ts';
import { loadWorkload } from '../setup/user-modules.ts';
import { OVER_BUDGET, PayloadBudget } from './payload-budget.ts';
import { MIXED_MEAN_BYTES, PayloadCodec } from './payload-codec.ts';
import type { RunFacts } from '../run/verdict/run-facts.ts';
import { excuseExhaustion, findDamage, mayExhaustSpace } from '../run/verdict/payload-verdict.ts';
import { withPayloads } from './with-payloads.ts';

const SIZES = { bytes: 100 };
const PLAN = { workload: { payloads: SIZES }, faults: [] } as unknown as Plan;
const { encode, decode } = new PayloadCodec(1, SIZES);
const { signal } = new AbortController();

function connect(invoke: Client['invoke']): Promise<Client> {
  const target = { connect: async () => ({ invoke }) } as unknown as Target;
  return withPayloads(target, 1, SIZES).connect({} as NodeInfo, signal);
}

describe('the codec', () => {
  test('restores every integer', async () => {
    await fc.assert(
      fc.property(fc.maxSafeInteger(), fc.nat(5000), fc.boolean(), (id, size, mixed) => {
        const codec = new PayloadCodec(7, { bytes: size + 1, ...(mixed && { mixed }) });
        expect(codec.decode(codec.encode(id))).toBe(id);
      }),
    );
  });

  test('detects any change', async () => {
    const payload = encode(12) as string;
    await fc.assert(
      fc.property(fc.nat(100), fc.nat(100), fc.string(), (from, length, text) => {
        const changed = payload.slice(0, from) + text + payload.slice(from + length);
        if (changed !== payload) expect(decode(changed)).toMatch(/^damaged value: [\w ()-]*$/);
      }),
    );
  });

  test('says where a payload differs', () => {
    const payload = encode(12) as string;
    const b64 = Buffer.from(payload).fill(0xff, 64, 65).toString('base64');
    expect(decode({ b64 })).toContain('12 differs at byte 64 of 100');
    expect(decode(`"${payload.slice(0, 40)}`)).toContain('byte 40 of 100 (40 were returned)');
  });

  test('draws sizes up to the limit, with a bounded mean and no repetition', () => {
    const codec = new PayloadCodec(1, { bytes: 1_000_000, mixed: true });
    const payloads = Array.from({ length: 500 }, (_, id) => codec.encode(id) as string);
    const largest = Math.max(...payloads.map(({ length }) => length));
    expect(Math.ceil(largest / 1000)).toBe(1000);
    expect(payloads.join('').length).toBeLessThan(500 * MIXED_MEAN_BYTES);
    expect(deflateSync(payloads.join('').slice(0, 100_000)).length).toBeGreaterThan(74_000);
  });
});

describe('a client with payloads', () => {
  test.each<[string, Value, Value]>([
    ['write', 5, encode(5)],
    ['cas', [null, 5], [null, encode(5)]],
    ['cas', ['text', 5], ['text', encode(5)]],
    ['txn', [['w', 3, 5]], [['w', 3, encode(5)]]],
    ['put', [[3, 5]], [[3, encode(5)]]],
    ['add', 5, 5],
    ['poll', 5, 5],
  ])('converts only the stored values of %s %j', async (f, value, sent) => {
    const client = await connect(async (op) => {
      expect(op.value).toEqual(sent);
      return { type: 'ok', value: op.value };
    });
    expect(await client.invoke({ f, key: 3, value }, signal)).toEqual({ type: 'ok', value });
  });

  test('restores the value that a failed compare-and-set observed', async () => {
    const client = await connect(() => Promise.reject(new Definite('mismatch', encode(4))));
    const attempt = client.invoke({ f: 'cas', key: 0, value: [1, 2] }, signal);
    await expect(attempt).rejects.toMatchObject({ name: 'Definite', observed: 4 });
  });

  const cut = (encode(1) as string).slice(0, 40);
  test.each<[string, string, Value]>([
    ['register', 'linearizable', cut],
    ['register', 'monotonic-reads', cut],
    ['list-append', 'read-committed', [cut]],
    ['list-append', 'read-committed', cut],
  ])('makes damage a violation in %s under %s', async (name, promise, stored) => {
    const { value: workload } = await loadWorkload(name);
    const plan = {
      nodes: ['n1'],
      faults: [],
      workload,
      clients: {},
      mode: { promises: [promise] },
    };
    const header = buildHeader(plan as unknown as Plan, workload);
    let clock = 0;
    const recorder = recordInMemory({ header, nowNs: () => ++clock });
    const client = await connect(async ({ f }) => (f === 'read' ? stored : undefined));
    const update: Op = { f: workload.needs[1] as string, key: 0, value: 1 };
    for (const op of [update, { f: 'read', key: 0, value: null }])
      recorder.complete(recorder.invoke(0, op, 'n1'), (await client.invoke(op, signal)) as Outcome);
    expect(findDamage(recorder.history)).toEqual({
      type: 'damaged-value',
      why: expect.stringContaining('byte 40 of 100'),
      operations: [2],
    });
  });
});

describe('a budget', () => {
  function open(limitBytes: number, invoke: Client['invoke'], hasLists = false) {
    const meter = { budget: new PayloadBudget({ valuesInFlight: 1, hasLists }), hasRead: false };
    meter.budget.limitBytes = limitBytes;
    const target = { connect: async () => ({ invoke }) } as unknown as Target;
    return { meter, opened: withPayloads(target, 1, SIZES, meter).connect({} as NodeInfo, signal) };
  }

  test('bounds all revisions, and never changes the outcome of a compare-and-set', async () => {
    const operation = fc.tuple(fc.nat(2), fc.boolean(), fc.nat(5), fc.nat(5));
    await fc.assert(
      fc.property(
        fc.nat(3000),
        fc.array(operation, { size: 'medium' }),
        async (limit, operations) => {
          const stored = new Map<number, Value>();
          const reference = new Map<number, number>();
          let bytes = 0;
          const client = await open(limit, async ({ f, key, value }) => {
            const [expected, next] = f === 'cas' ? (value as Value[]) : [stored.get(key), value];
            if (expected !== stored.get(key)) throw new Definite('mismatch');
            stored.set(key, next as Value);
            if (typeof next === 'string') bytes += next.length;
          }).opened;
          for (const [key, isCas, expected, next] of operations) {
            const op = isCas
              ? { f: 'cas', key, value: [expected, next] }
              : { f: 'write', key, value: next };
            const error = await client.invoke(op, signal).then(
              () => '',
              ({ message }: Error) => message,
            );
            if (error === OVER_BUDGET) continue;
            expect(error).toBe(isCas && reference.get(key) !== expected ? 'mismatch' : '');
            if (error === '') reference.set(key, next);
          }
          expect(bytes).toBeLessThanOrEqual(limit / 2);
        },
      ),
    );
  });

  test('bounds the revisions of lists of any length, and gives payloads to all elements of a list or to none', async () => {
    const keys = fc.array(fc.nat(3), { size: 'medium', maxLength: 40 });
    await fc.assert(
      fc.property(fc.nat(10_000), keys, async (limit, appends) => {
        const lists: Value[][] = [[], [], [], []];
        let bytes = 0;
        const append: Client['invoke'] = async ({ value }) => {
          const [[, key, element]] = value as [[string, number, Value]];
          const list = lists[key] as Value[];
          list.push(element);
          if (typeof element === 'string') bytes += list.length * element.length;
        };
        const client = await open(limit, append, true).opened;
        for (const [i, key] of appends.entries())
          await client
            .invoke({ f: 'txn', key: 0, value: [['append', key, i]] }, signal)
            .catch(({ message }: Error) => expect(message).toBe(OVER_BUDGET));
        expect(bytes).toBeLessThanOrEqual(limit / 2);
        for (const list of lists)
          expect(new Set(list.map((each) => typeof each)).size).toBeLessThan(2);
      }),
    );
  });

  test('does not count the echo of a write as a read', async () => {
    const { meter, opened } = open(1000, async ({ value }) => ({
      type: 'ok',
      value: value ?? encode(5),
    }));
    const client = await opened;
    await client.invoke({ f: 'write', key: 0, value: 5 }, signal);
    expect(meter.hasRead).toBe(false);
    await client.invoke({ f: 'read', key: 0, value: null }, signal);
    expect(meter.hasRead).toBe(true);
  });
});

describe('running out of space', () => {
  const fail = (operations: number[]): Verdict =>
    ({ valid: false, anomalies: [{ operations }] }) as unknown as Verdict;
  const excuse = (verdict: Verdict, report: string) =>
    excuseExhaustion({ verdict, spaceReports: [report] } as unknown as RunFacts)?.reason;
  const quota = 'etcdserver: mvcc: database space exceeded';

  test('excuses a crash and a failed recovery', () => {
    const outage = { valid: 'unknown', reason: 'not-recovered' } as Verdict;
    expect(excuse(fail([]), 'write: No space left on device')).toBe('beyond-promise');
    expect(excuse(outage, quota)).toBe('beyond-promise');
  });

  test.each([
    ['WSREP: Will never receive state. Need to abort.', 'beyond-promise'],
    ['fork: Cannot allocate memory', 'beyond-promise'],
    ['java -XX:+ExitOnOutOfMemoryError', undefined],
  ])('is decided for the log line "%s"', (line, reason) => {
    expect(excuse(fail([]), line)).toBe(reason);
  });

  test('does not excuse a wrong response, another crash or an injected fault', () => {
    const injected = { ...PLAN, faults: [{ kind: 'disk', shape: 'full' }] } as unknown as Plan;
    expect(excuse(fail([1]), quota)).toBeUndefined();
    expect(excuse(fail([]), 'timeout')).toBeUndefined();
    expect([PLAN, injected].map(mayExhaustSpace)).toEqual([true, false]);
  });
});
