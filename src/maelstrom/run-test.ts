/** Runs a test from node start-up to the verdict. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { raceAbort } from '../base/aborted.ts';
import { random } from '../base/random.ts';
import { Worker } from './clients/worker.ts';
import type { TestEvent } from './history.ts';
import { type Load, drive, drivePlanned, pause } from './load.ts';
import { Nemesis, planFaults } from './nemesis.ts';
import type { NodeExit } from './nodes/nodes.ts';
import { resolveBin } from '../base/modules/resolve-bin.ts';
import { type TestPlan, extractRequests } from './plan.ts';
import { type Analysis, checkTest, workloadOptions, writeTest } from './store/stored-test.ts';
import { createTestDirectory } from './store/test-directory.ts';
import { type LogOptions, TestBed } from './test-bed.ts';
import type { TestOptions } from './test-options.ts';
import type { FinalRequests, Requests } from './workloads/workload.ts';
import { getWorkload } from './workloads/workloads.ts';

/** The recovery period before the final reads, in which nodes can finish timer-driven work. */
const RECOVERY_MS = 10_000;
/** With quick recovery, the final reads start once the servers have been silent for this long. */
export const QUIET_MS = 1_000;

export interface TestHooks {
  /** This signal stops the workload early. The history so far is still checked. */
  readonly signal: AbortSignal;
  /** This signal aborts the test immediately, in which case `runTest` throws the signal's reason. */
  readonly abort?: AbortSignal;
  /** Shows a message to the user immediately. */
  readonly note: (line: string) => void;
  readonly progress?: (at: Progress) => void;
}

export interface Progress {
  readonly phase: 'start' | 'requests' | 'recovery' | 'final reads' | 'checking';
  readonly seconds: number;
  readonly of: number;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
}

export interface RunOptions {
  readonly test: TestOptions;
  readonly log?: LogOptions;
  /**
   * The directory for the test's files. By default a new one is created in `store`, and the `latest` links are updated.
   */
  readonly dir?: string;
  readonly store?: string;
  /** If set, the recovery period ends once the servers have sent no messages for this many ms. */
  readonly quietMs?: number | undefined;
  /** The requests and faults to use instead of random ones. */
  readonly plan?: TestPlan | undefined;
}

export interface TestResult extends Analysis {
  readonly dir: string;
  /** The nodes that exited unexpectedly. Any crash sets the exit code, regardless of the verdict. */
  readonly crashed: readonly NodeExit[];
  /** The requests that were sent and the faults that were injected. */
  readonly plan: TestPlan;
  readonly load: Load;
  /** The number of messages dropped by partitions. */
  readonly lost: number;
  /** The longest time in ms by which a message was delivered late because the hermes process was busy. */
  readonly lateMs: number;
  /** The longest stall of hermes' event loop, in ms. */
  readonly stallMs: number;
}

export async function runTest(options: RunOptions, hooks: TestHooks): Promise<TestResult> {
  const bin = await resolveBin(options.test.bin);
  const test = { ...options.test, bin };
  const dir =
    options.dir ?? (await createTestDirectory(options.store ?? 'store', test.workload, new Date()));
  mkdirSync(join(dir, 'node-logs'), { recursive: true });
  return new Test({ ...options, test, dir }, hooks).run();
}

interface ResolvedRunOptions extends RunOptions {
  readonly dir: string;
}

class Test {
  readonly #options: ResolvedRunOptions;
  readonly #hooks: TestHooks;
  readonly #bed: TestBed;
  /** This controller stops the workload when a node exits unexpectedly. */
  readonly #crash = new AbortController();
  readonly #loopDelay = monitorEventLoopDelay();
  #phase: Progress['phase'] = 'start';
  #phaseBegan = performance.now();

  constructor(options: ResolvedRunOptions, hooks: TestHooks) {
    const { test, log = {}, dir } = options;
    this.#options = options;
    this.#hooks = hooks;
    this.#bed = new TestBed({
      test,
      log,
      dir,
      note: hooks.note,
      onCrash: () => this.#crash.abort(),
    });
  }

  async run(): Promise<TestResult> {
    const { abort } = this.#hooks;
    const timer = setInterval(() => this.#reportProgress(), 1000);
    this.#loopDelay.enable();
    try {
      this.#bed.log(`Running test: ${JSON.stringify(this.#options.test)}`);
      // An abort does not wait for the requests in flight.
      return await (abort ? raceAbort(this.#runPhases(), abort) : this.#runPhases());
    } finally {
      clearInterval(timer);
      this.#loopDelay.disable();
      await this.#bed.close();
    }
  }

  async #runPhases(): Promise<TestResult> {
    await this.#bed.nodes.start(this.#options.test.nodes);
    const { load, plan } = await this.#load();
    const stallMs = this.#loopDelay.max / 1e6;
    this.#enter('checking');
    const { history, broken, crashed, journal, network } = this.#bed;
    const analysis = checkTest({
      test: this.#options.test,
      history,
      broken,
      traffic: journal.traffic,
    });
    writeTest(this.#options.dir, { test: this.#options.test, plan, analysis, broken });
    const { lost } = journal.traffic;
    const { worstDelayMs: lateMs } = network;
    return { ...analysis, dir: this.#options.dir, crashed, plan, load, lost, lateMs, stallMs };
  }

  async #load(): Promise<{ load: Load; plan: TestPlan }> {
    const { plan, test } = this.#options;
    const { seed, rate, timeLimitS, concurrency, nodes } = test;
    const bed = this.#bed;
    const workload = getWorkload(test.workload);
    const options = workloadOptions(test);
    const workers = Array.from(
      { length: concurrency },
      (_, client) =>
        new Worker({
          client,
          node: nodes[client % nodes.length] as string,
          network: bed.network,
          workload,
          options,
          nextName: () => bed.nextName(),
          record: (event) => bed.record(event),
        }),
    );
    await Promise.all(workers.slice(0, nodes.length).map((worker) => worker.setup()));
    const nemesis = new Nemesis({
      network: bed.network,
      nodes: bed.nodes,
      record: (event) => bed.record(event),
    });
    const requests = workload.requests(options);
    const faults = plan?.faults ?? planFaults(random(`${seed}/nemesis`), this.#options.test);
    this.#enter('requests');
    const beganNs = bed.nowNs();
    nemesis.begin(faults);
    const signal = AbortSignal.any([this.#hooks.signal, this.#crash.signal]);
    const common = { workers, requests, signal };
    const load = await (plan === undefined
      ? drive({ ...common, random: random(`${seed}/requests`), rate, limitS: timeLimitS })
      : drivePlanned({
          ...common,
          plan: plan.requests,
          until: Math.max(0, ...faults.map(({ until }) => until)),
        }));
    const lastedMs = (bed.nowNs() - beganNs) / 1e6;
    await nemesis.finish();
    const executed = {
      requests: extractRequests(bed.history, concurrency, beganNs),
      faults: faults.filter(({ at }) => at < lastedMs),
    };
    if (workload.final !== undefined && bed.crashed.length === 0)
      await this.#runFinalRequests(workload.final(options, requests), requests, workers);
    for (const worker of workers) worker.close();
    return { load, plan: executed };
  }

  /** Waits for recovery after the network has healed, then runs every client's final requests. */
  async #runFinalRequests(
    last: FinalRequests,
    requests: Requests,
    workers: readonly Worker[],
  ): Promise<void> {
    const bed = this.#bed;
    this.#enter('recovery');
    bed.log('Waiting for recovery...');
    const { signal: interrupt, abort: signal = new AbortController().signal } = this.#hooks;
    const until = performance.now() + RECOVERY_MS;
    while (performance.now() < until && !signal.aborted) {
      const quietMs = this.#options.quietMs ?? (interrupt.aborted ? QUIET_MS : Infinity);
      if (bed.silentFor(quietMs)) break;
      await pause(Math.min(100, until - performance.now()), signal);
    }
    this.#enter('final reads');
    const deadline = performance.now() + (last.limitMs ?? Infinity);
    const began = performance.now();
    await Promise.all(
      workers.map(async (worker) => {
        while (performance.now() < deadline && bed.crashed.length === 0) {
          const { client, process } = worker;
          const op = last.next({ client, process, atMs: performance.now() - began });
          if (op === undefined) return;
          const event: TestEvent = await worker.invoke(op);
          last.seen?.(event);
          requests.seen?.(event);
          if (last.everyMs !== undefined) await pause(last.everyMs, signal);
        }
      }),
    );
  }

  #enter(phase: Progress['phase']): void {
    this.#phase = phase;
    this.#phaseBegan = performance.now();
    this.#reportProgress();
  }

  #reportProgress(): void {
    const planned = Math.ceil((this.#options.plan?.requests.at(-1)?.at ?? 0) / 1000);
    const limits: Partial<Record<Progress['phase'], number>> = {
      requests: this.#options.plan === undefined ? this.#options.test.timeLimitS : planned,
      recovery: RECOVERY_MS / 1000,
    };
    const { ok, fail, info } = this.#bed.counts;
    this.#hooks.progress?.({
      phase: this.#phase,
      seconds: (performance.now() - this.#phaseBegan) / 1000,
      of: limits[this.#phase] ?? 0,
      ok,
      fail,
      info,
    });
  }
}
