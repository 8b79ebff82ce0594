import { expect, test } from 'vitest';
import type { ClientRequest } from './client-request.ts';
import { WriteWindow } from './write-window.ts';

const TIMEOUT_MS = 1000;

function createWrite(id: number, bytes: number): ClientRequest {
  const command = { f: 'set', key: 'k', value: new Uint8Array(bytes) } as const;
  return { kind: 'request', id, command, deadlineUs: 0, take() {} };
}

function release(window: WriteWindow): { submitted: number[]; rejected: number[] } {
  const submitted: number[] = [];
  const rejected: number[] = [];
  window.release(
    ({ id }) => submitted.push(id),
    (id) => rejected.push(id),
  );
  return { submitted, rejected };
}

/** Runs closed-loop clients for 10 s over a link that also transmits the updates that have timed out. */
function simulate(bytesPerMs: number, bytes: number, clients: number) {
  let nowMs = 0;
  let freeMs = 0;
  let lastId = 0;
  const window = new WriteWindow(
    TIMEOUT_MS,
    () => 0,
    () => nowMs,
  );
  const template = createWrite(0, bytes);
  const responses: { id: number; atMs: number; isSuccess: boolean }[] = [];
  const counts = { succeeded: 0, timedOut: 0, rejected: 0 };
  const submit = ({ id }: ClientRequest): void => {
    freeMs = Math.max(freeMs, nowMs) + bytes / bytesPerMs;
    const deadlineMs = nowMs + TIMEOUT_MS;
    responses.push({ id, atMs: Math.min(freeMs, deadlineMs), isSuccess: freeMs <= deadlineMs });
  };
  for (let idle = clients; nowMs < 10_000; nowMs++) {
    for (; idle > 0; idle--) {
      const request = { ...template, id: ++lastId };
      if (window.admit(request)) submit(request);
    }
    for (; (responses[0]?.atMs ?? Infinity) <= nowMs; idle++) {
      const { id, isSuccess } = responses.shift()!;
      window.complete(id, isSuccess);
      counts[isSuccess ? 'succeeded' : 'timedOut']++;
    }
    const { submitted, rejected } = release(window);
    for (const id of submitted) submit({ ...template, id });
    counts.rejected += rejected.length;
    idle += rejected.length;
  }
  return { ...counts, utilization: (counts.succeeded * bytes) / (bytesPerMs * nowMs) };
}

test.each([
  [2000, 1000],
  [16_000, 500],
  [200_000, 50],
  [1_000_000, 10],
])('updates of %i bytes from %i clients fill a link of 20 Mbit/s without a timeout', (...load) => {
  const { timedOut, utilization } = simulate(2500, ...load);
  expect(timedOut).toBe(0);
  expect(utilization).toBeGreaterThan(0.9);
});

test('a fast link is filled, and no update is rejected', () => {
  const { rejected, utilization } = simulate(500_000, 1_000_000, 50);
  expect(rejected).toBe(0);
  expect(utilization).toBeGreaterThan(0.99);
});

test('a full window admits small updates, and rejects a large one after a timeout', () => {
  let nowMs = 0;
  const window = new WriteWindow(
    TIMEOUT_MS,
    () => 0,
    () => nowMs,
  );
  const admitted = [8e6, 2000, 100].map((bytes, id) => window.admit(createWrite(id, bytes)));
  expect(admitted).toEqual([true, false, true]);
  expect(release(window)).toEqual({ submitted: [], rejected: [] });
  nowMs = TIMEOUT_MS;
  expect(release(window)).toEqual({ submitted: [], rejected: [1] });
});

test('a disconnection frees the space of an admitted update, and keeps a waiting one', () => {
  const window = new WriteWindow(
    TIMEOUT_MS,
    () => 0,
    () => 0,
  );
  for (const id of [1, 2, 3, 4]) window.admit(createWrite(id, 1e6));
  expect([window.cancel(1), window.cancel(2)]).toEqual([true, false]);
  expect(release(window).submitted).toEqual([2]);
  window.clear();
  expect(window.admit(createWrite(5, 1e6))).toBe(true);
});

test.each(['edit', 'append'] as const)('a small %s counts as the value that it replicates', (f) => {
  const window = new WriteWindow(TIMEOUT_MS, (key) => (key === 'large' ? 1e6 : 0));
  const admitted = ['large', 'large', 'small'].map((key, id) =>
    window.admit({ ...createWrite(id, 0), command: { f, key, value: new Uint8Array(10) } }),
  );
  expect(admitted).toEqual([true, false, true]);
});
