/** A worker thread that sleeps until each tick and then notifies its parent. */
import { parentPort, workerData } from 'node:worker_threads';
import type { TickOptions } from './pace.ts';

const { firstNs, everyMs, pending } = workerData as TickOptions;
const cell = new Int32Array(new SharedArrayBuffer(4));

for (let tick = 0; ; tick++) {
  const elapsedMs = Number(process.hrtime.bigint() - firstNs) / 1e6;
  const wait = tick * everyMs - elapsedMs;
  if (wait > 0) Atomics.wait(cell, 0, 0, wait);
  if (Atomics.exchange(pending, 0, 1) === 0) parentPort?.postMessage(null);
}
