/**
 * Calls the functions of a test alone before its run, on keys that no assertion sees. A test that cannot work then ends
 * within seconds, with the response that shows why.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { raceAbort } from '../../base/aborted.ts';
import { locateAssertion } from '../../base/modules/user-exception.ts';
import type { Op, Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { FailedPreflight } from '../../checkers/assertions/observations.ts';
import { isTimeoutError, isUnavailability } from './call-errors.ts';
import { Latencies } from './latencies.ts';
import type { TestClients } from './test-clients.ts';
import { drawInput } from './test-workload.ts';
import type { UserClient } from './user-client.ts';
import { abortAfter, waitUntil } from '../../base/timers.ts';

export interface PreflightWatcher {
  /** Wraps each call that the preflight makes alone. It must invoke `call`, and propagate its error. */
  watch(op: Op, call: () => Promise<unknown>): Promise<void>;
}

export interface PreflightOptions {
  readonly actions: readonly string[];
  /** The ids count down from here, so that the run uses none of them. */
  readonly firstId: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly watcher?: PreflightWatcher | undefined;
}

/** A single call may be rejected only because of its input. */
const SOLO_ATTEMPTS = 2;
/** How long the calls may be rejected, and how long a service that is still warming up may be unavailable. */
const REJECTED_MS = 3000;
const UNAVAILABLE_MS = 10_000;
const RETRY_MS = 50;

export class Preflight {
  /** The inputs with which each action succeeded on a fresh key. */
  readonly freshInputs = new Map<string, Value[]>();
  readonly #clients: TestClients;
  readonly #options: PreflightOptions;
  readonly #random = random(1);
  readonly #latencies = new Latencies();
  /** The keys on which an action has succeeded. */
  readonly #usedKeys: number[] = [];
  #calls = 0;
  #keys = 0;

  constructor(clients: TestClients, options: PreflightOptions) {
    this.#clients = clients;
    this.#options = options;
  }

  /** Returns the functions that never work, if the run could test nothing because of them. */
  async run(): Promise<FailedPreflight | undefined> {
    const delay = monitorEventLoopDelay();
    delay.enable();
    const failed = await this.#tryAll().finally(() => delay.disable());
    return failed && { ...failed, stallMs: Math.round(delay.max / 1e6) };
  }

  async #tryAll(): Promise<FailedPreflight | undefined> {
    const { actions } = this.#options;
    for (const action of actions) await this.#tryAlone(action);
    // An action may need another one, an uncommon input, or a service that takes longer to start.
    const hasWorked = await this.#retry(
      () => this.#usedKeys.length > 0,
      async () => {
        const key = -++this.#keys;
        await Promise.all([...actions, ...actions].map((action) => this.#act(action, key)));
      },
    );
    const { failures } = this.#clients;
    if (!hasWorked) return { errors: failures.describe() };
    if (this.#clients.test.observe === undefined) return undefined;
    const isObserved = await this.#retry(
      () => failures.hasSucceeded('observe'),
      async () => {
        for (const key of this.#usedKeys) await this.#observe(key);
      },
    );
    return isObserved ? undefined : { errors: failures.describe() };
  }

  /** Returns the timeout that this many clients need, which is at least the given one. It must follow a successful `run`. */
  async deriveTimeoutMs(clients: number): Promise<number> {
    const { timeoutMs } = this.#options;
    const derive = (): number => Math.max(timeoutMs, this.#latencies.deriveTimeoutMs(clients));
    // A function may have been slow only at its first call.
    for (const action of this.freshInputs.keys())
      if (derive() > timeoutMs) await this.#act(action, -++this.#keys);
    if (derive() > timeoutMs && this.#clients.test.observe !== undefined)
      await this.#observe(this.#usedKeys[0] as number);
    return derive();
  }

  async #tryAlone(action: string): Promise<void> {
    for (let attempt = 0; attempt < SOLO_ATTEMPTS; attempt++) {
      const input = await this.#act(action, -++this.#keys, this.#options.watcher);
      if (input !== undefined)
        return void this.freshInputs.getOrInsertComputed(action, () => []).push(input);
      if (this.#hasFailedWith(isTimeoutError)) return;
    }
  }

  /** Resolves with false if the attempts have failed for too long. */
  async #retry(isDone: () => boolean, attempt: () => Promise<void>): Promise<boolean> {
    const startMs = performance.now();
    const isOver = (): boolean => isDone() || this.#hasFailedAssert();
    const isCancelled = (): boolean =>
      performance.now() - startMs >
      (this.#hasFailedWith(isUnavailability) ? UNAVAILABLE_MS : REJECTED_MS);
    return (
      isOver() || waitUntil(() => attempt().then(isOver), { intervalMs: RETRY_MS, isCancelled })
    );
  }

  /** Resolves with the input of the call if it succeeds. */
  async #act(f: string, key: number, watcher?: PreflightWatcher): Promise<Value | undefined> {
    const clients = this.#clients;
    const value = drawInput(clients.test, f, this.#random);
    const op = { f, key, value, id: this.#options.firstId - this.#calls - 1 };
    this.#calls += 1;
    let elapsedMs = 0;
    const time = async (call: () => Promise<unknown>): Promise<void> => {
      const ms = await measureMs(call);
      elapsedMs += ms;
    };
    const isOk =
      (await this.#call((user, signal) => time(() => clients.callPrepare(user, key, signal)))) &&
      (await this.#call((user, signal) => {
        const call = (): Promise<void> => time(() => clients.callAction(user, op, signal));
        return watcher?.watch(op, call) ?? call();
      }));
    if (!isOk) return undefined;
    this.#latencies.addAction(f, elapsedMs);
    if (!this.#usedKeys.includes(key)) this.#usedKeys.push(key);
    return value;
  }

  async #observe(key: number): Promise<void> {
    await this.#call(async (user, signal) => {
      const ms = await measureMs(() => this.#clients.callObserve(user, key, signal));
      this.#latencies.addObservation(ms);
    });
  }

  async #call(call: (user: UserClient, signal: AbortSignal) => Promise<unknown>): Promise<boolean> {
    const { timeoutMs, signal } = this.#options;
    const { nodes } = this.#clients;
    let user: UserClient | undefined;
    try {
      user = await this.#clients.openUser(nodes[this.#calls % nodes.length]);
      await raceAbort(call(user, abortAfter(timeoutMs)), signal);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof UserError) throw error;
      return false;
    } finally {
      user?.close();
    }
  }

  /** A failed assert in an action or in `observe` is a violation, which the run will show. */
  #hasFailedAssert(): boolean {
    return [...this.#clients.failures.errors].some(
      ([subject, error]) => !['prepare', 'connect'].includes(subject) && locateAssertion(error),
    );
  }

  #hasFailedWith(matches: (error: unknown) => boolean): boolean {
    return [...this.#clients.failures.errors.values()].some(matches);
  }
}

async function measureMs(call: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await call();
  return performance.now() - startMs;
}
