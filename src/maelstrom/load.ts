/**
 * Drives the workload. Requests are scheduled at random intervals and assigned to idle clients. The random choices for
 * the k-th request depend only on the seed and k.
 */
import { setTimeout } from 'node:timers/promises';
import type { Random } from '../base/random.ts';
import type { TestEvent } from './history.ts';
import type { Worker } from './clients/worker.ts';
import type { PlannedRequest } from './plan.ts';
import type { Requests } from './workloads/workload.ts';

export interface LoadOptions {
  readonly random: Random;
  readonly workers: readonly Worker[];
  readonly requests: Requests;
  /** The number of requests per second. */
  readonly rate: number;
  readonly limitS: number;
  /** The signal that stops the workload early. */
  readonly signal: AbortSignal;
}

/** The number of requests that were scheduled and the number that were actually sent. */
export interface Load {
  readonly due: number;
  readonly made: number;
}

/** Sends requests at the given rate. Resolves when the time limit has passed and every request has completed. */
export async function drive({
  random,
  workers,
  requests,
  rate,
  limitS,
  signal,
}: LoadOptions): Promise<Load> {
  const began = performance.now();
  const idle = new Set(workers);
  const busy = new Set<Promise<void>>();
  let due = 0;
  let made = 0;
  const limitMs = limitS * 1000;
  const atMs = (): number => performance.now() - began;

  const sendNext = (): void => {
    const requestRandom = random.split(`request ${made++}`);
    const worker = requestRandom.split('client').pick([...idle]);
    idle.delete(worker);
    const { client, process } = worker;
    const op = requests.next(requestRandom, { client, process, atMs: atMs() });
    const done = worker.invoke(op).then((event: TestEvent) => {
      requests.seen?.(event);
      idle.add(worker);
      busy.delete(done);
      if (made < due && !isFinished()) sendNext();
    });
    busy.add(done);
  };
  const isFinished = (): boolean => signal.aborted || atMs() >= limitMs;

  let at = 0;
  const intervals = random.split('distances');
  const step = (): number => (rate === 0 ? Infinity : (intervals.next() / 2 ** 32) * (2000 / rate));
  for (at += step(); !isFinished();) {
    const wait = Math.min(at, limitMs) - atMs();
    if (wait > 0) await pause(wait, signal);
    for (; at <= atMs() && at < limitMs; at += step()) {
      due++;
      if (idle.size > 0 && made < due) sendNext();
    }
  }
  await Promise.all(busy);
  return { due, made };
}

export interface PlannedLoadOptions extends Pick<LoadOptions, 'workers' | 'requests' | 'signal'> {
  readonly plan: readonly PlannedRequest[];
  /** The time in ms at which the last planned fault ends. The workload lasts at least this long. */
  readonly until: number;
}

/** Runs a fixed plan. Each client sends its requests sequentially, none before its scheduled time. */
export async function drivePlanned({
  workers,
  requests,
  plan,
  until,
  signal,
}: PlannedLoadOptions): Promise<Load> {
  const began = performance.now();
  let made = 0;
  await Promise.all(
    workers.map(async (worker) => {
      for (const { client, at, ...op } of plan) {
        if (client !== worker.client) continue;
        const wait = at - (performance.now() - began);
        if (wait > 0) await pause(wait, signal);
        if (signal.aborted) return;
        made++;
        const event = await worker.invoke(op);
        requests.seen?.(event);
      }
    }),
  );
  const rest = until - (performance.now() - began);
  if (rest > 0) await pause(rest, signal);
  return { due: plan.length, made };
}

/** Resolves after `ms` milliseconds or when the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await setTimeout(ms, undefined, { signal }).catch(() => {});
}
