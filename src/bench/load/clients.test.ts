import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { mergeHistograms } from '../turn.ts';
import { RequestParser } from '../../kv/resp/resp-request.ts';
import { DEFAULT_MIX } from '../mix.ts';
import { Clients } from './clients.ts';
import type { Address } from '../../cluster/driver.ts';
import { type LoadOrder, type LoadReport, STEP_MS } from './order.ts';
import { drawRequests, READ, RMW, WRITE } from './requests.ts';

const PAUSE_MS = 300;
const MEASURE_MS = 1000;
const mix = { ...DEFAULT_MIX, keys: 10 };
const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

interface PausingServer extends Address {
  /** The time from the first request to the middle of the actual pause, in ms. */
  middleMs: number;
}

/** Starts a server that responds immediately, except during a pause that begins `atMs` after its first request. */
async function startPausingServer(atMs: number): Promise<PausingServer> {
  let began = 0;
  let silent = false;
  const address = { host: '127.0.0.1', port: 0, middleMs: 0 };
  const held: (() => void)[] = [];
  const begin = (): void => {
    began = performance.now();
    setTimeout(() => {
      silent = true;
      address.middleMs = performance.now() - began + PAUSE_MS / 2;
    }, atMs);
    setTimeout(() => {
      silent = false;
      for (const respond of held.splice(0)) respond();
    }, atMs + PAUSE_MS);
  };
  const server = createServer((socket: Socket) => {
    const parser = new RequestParser();
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      if (began === 0) begin();
      parser.push(bytes as Buffer);
      let responses = '';
      while (parser.next() !== undefined) responses += '+OK\r\n';
      const respond = (): void => void socket.write(responses);
      if (silent) held.push(respond);
      else respond();
    });
  }).listen(0, '127.0.0.1');
  closers.push(() => server.close());
  await once(server, 'listening');
  address.port = (server.address() as AddressInfo).port;
  return address;
}

async function runClients(
  address: Address,
  order: Partial<LoadOrder>,
  requests = drawRequests(mix, 'a', 1000),
): Promise<LoadReport> {
  const clients = new Clients(
    {
      wireProtocol: { type: 'resp' },
      mix,
      lines: [address, address],
      nodes: [address],
      depth: 2,
      rate: undefined,
      share: 0,
      shares: 1,
      work: 'fill',
      ...order,
    },
    requests,
  );
  closers.push(() => clients.close());
  await clients.connect();
  return clients.run(0, MEASURE_MS);
}

function percentile(report: LoadReport, percent: number): number {
  return mergeHistograms(report.latencies).percentile(percent) / 1e6;
}

/** Computes the expected latencies directly: a request scheduled during the pause waits until it ends. */
function expectedLatencies(rate: number, pauseAtMs: number): number[] {
  const all = Array.from({ length: (rate * MEASURE_MS) / 1000 }, (_, i) => (i * 1000) / rate);
  const end = pauseAtMs + PAUSE_MS;
  return all
    .map((due) => (due >= pauseAtMs && due < end ? end - due : 0))
    .toSorted((a, b) => a - b);
}

test('open loop: measures latency from the scheduled time when the store stalls', async () => {
  const rate = 1000;
  const report = await runClients(await startPausingServer(200), { rate });
  const expected = expectedLatencies(rate, 200);
  // A slow machine can only add latency, so the lower bound allows only for histogram and timer resolution.
  for (const percent of [80, 90, 99]) {
    const exact = expected[Math.ceil((expected.length * percent) / 100) - 1] as number;
    expect(percentile(report, percent)).toBeGreaterThan(exact * 0.9 - 5);
  }
  expect(mergeHistograms(report.latencies).count).toBeGreaterThanOrEqual(rate * 0.99);
  expect(report.failed).toBe(0);
});

test('closed loop: only the requests in flight observe the pause', async () => {
  const report = await runClients(await startPausingServer(200), {});
  const slow = mergeHistograms(report.latencies).count * (1 - slowShare(report));
  expect(slow).toBeLessThanOrEqual(4.5);
  expect(mergeHistograms(report.latencies).max / 1e6).toBeGreaterThan(PAUSE_MS * 0.9);
});

/** Returns the fraction of requests that took most of the pause to complete. */
function slowShare(report: LoadReport): number {
  let low = 0;
  let high = 100;
  for (let i = 0; i < 40; i++) {
    const middle = (low + high) / 2;
    if (percentile(report, middle) < PAUSE_MS * 0.9) low = middle;
    else high = middle;
  }
  return low / 100;
}

test('counts a request without a response at its latency so far', async () => {
  const report = await runClients(await startPausingServer(500), { rate: 100, depth: 1 });
  expect(mergeHistograms(report.latencies).count).toBeGreaterThanOrEqual(99);
  expect(report.responses).toBeLessThanOrEqual(100);
});

test('the response counts per interval add up to the total', async () => {
  const server = await startPausingServer(400);
  const report = await runClients(server, {});
  const steps = [...report.steps];
  expect(steps).toHaveLength(100);
  expect(steps.reduce((sum, each) => sum + each, 0)).toBe(report.responses);
  // Exclude one interval at each end of the pause, plus a margin for a busy machine.
  const middle = Math.round(server.middleMs / STEP_MS);
  expect(
    steps.slice(middle - 10, middle + 10).filter((each) => each > 0).length,
  ).toBeLessThanOrEqual(4);
});

test.each([undefined, 2000])(
  'records each kind of request separately at the rate %s',
  async (rate) => {
    const received = [0, 0, 0];
    const server = createServer((socket) => {
      const parser = new RequestParser();
      socket.on('error', () => {});
      socket.on('data', (bytes) => {
        parser.push(bytes as Buffer);
        // GET, SET and SET … GET have two, three and four words. The last is never answered.
        for (let words = parser.next(); words !== undefined; words = parser.next()) {
          received[words.length - 2]!++;
          if (words.length < 4) socket.write('+OK\r\n');
        }
      });
    }).listen(0, '127.0.0.1');
    closers.push(() => server.close());
    await once(server, 'listening');
    const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
    const kinds = Uint8Array.of(READ, READ, READ, WRITE, WRITE, RMW);
    const requests = { ...drawRequests(mix, 'a', kinds.length), kinds };
    const { latencies } = await runClients(address, { rate, depth: 1 }, requests);
    const [reads, writes, rmws] = latencies.map(({ count }) => count) as [number, number, number];
    // Each connection stops at its first read-modify-write, after which an open loop only queues its requests.
    expect(received).toEqual([6, 4, 2]);
    if (rate === undefined) expect([reads, writes, rmws]).toEqual(received);
    else expect([reads / rmws, writes / rmws].map(Math.round)).toEqual([3, 2]);
    // A request without a response has waited for the rest of the run.
    if (rate === undefined)
      expect(latencies.map(({ max }) => max / 1e6 > MEASURE_MS)).toEqual([false, false, true]);
  },
);
