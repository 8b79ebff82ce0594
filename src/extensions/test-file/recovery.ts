/**
 * Checks that the system recovers from its faults: each action that succeeded on a fresh key before them is tried again
 * on fresh keys. The attempts follow the final observations and are no calls of the history, so no assertion sees them.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Op, Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { ActionRecovery, Recovery } from '../../checkers/assertions/observations.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { describeFailure, isUnavailability } from './call-errors.ts';
import type { Preflight } from './preflight.ts';
import type { TestClients } from './test-clients.ts';
import { drawInput } from './test-workload.ts';

export interface RecoveryOptions {
  /** How long each action is tried, and how long one attempt may take. */
  readonly limitMs: number;
  readonly timeoutMs: number;
  isCancelled(): boolean;
}

const FIRST_GAP_MS = 200;
const MAX_GAP_MS = 2000;
const MAX_QUOTED_RESPONSES = 3;

export class RecoveryCheck {
  readonly #clients: TestClients;
  readonly #random = random(1);
  /** The only action that has been invoked on each key, or null once the key is no longer fresh. */
  readonly #freshKeys = new Map<number, string | null>();
  /** The inputs with which each action succeeded on a fresh key. */
  readonly #inputs: Map<string, Value[]>;
  #nextKey = 0;
  #nextId = 0;

  constructor(clients: TestClients, preflight: Preflight | undefined) {
    this.#clients = clients;
    this.#inputs = new Map(preflight?.freshInputs);
  }

  /** Receives each event of the workload's clients. */
  take(event: HistoryEvent, invocation: HistoryEvent, isBeforeFaults: boolean): void {
    const { f, value, id = 0 } = invocation;
    const key = invocation.key as number;
    this.#nextKey = Math.max(this.#nextKey, key + 1);
    this.#nextId = Math.max(this.#nextId, id + 1);
    if (!isBeforeFaults && event === invocation) this.#freshKeys.set(key, null);
    // A concurrent call of another action may have created what this one needs.
    const isFresh = getOrCreate(this.#freshKeys, key, () => f) === f;
    if (isFresh && event.type === 'ok') getOrCreate(this.#inputs, f, () => []).push(value);
    if (!isFresh || event !== invocation) this.#freshKeys.set(key, null);
  }

  async run(options: RecoveryOptions): Promise<Recovery> {
    // The final reads of a workload use the ids that follow those of the actions.
    this.#nextId += this.#nextKey * this.#clients.nodes.length;
    const actions = [...this.#inputs].map(([f, inputs]) => this.#retry(f, inputs, options));
    return { actions: await Promise.all(actions) };
  }

  async #retry(
    action: string,
    inputs: readonly Value[],
    options: RecoveryOptions,
  ): Promise<ActionRecovery> {
    const startMs = performance.now();
    const counts = new Map<string, number>();
    let isUnavailable = true;
    for (let attempts = 1; ; attempts++) {
      const waitedMs = Math.round(performance.now() - startMs);
      try {
        await this.#attempt(action, inputs, attempts, options.timeoutMs);
        return { action, outcome: 'recovered', attempts, waitedMs, responses: [] };
      } catch (error) {
        const text = describeFailure(error);
        counts.set(text, (counts.get(text) ?? 0) + 1);
        isUnavailable &&= isUnavailability(error);
      }
      if (waitedMs >= options.limitMs || options.isCancelled()) {
        const failure = isUnavailable ? 'unavailable' : 'rejected';
        const outcome = waitedMs >= options.limitMs ? failure : 'interrupted';
        const responses = Array.from(counts, ([text, count]) => ({ text, count }))
          .toSorted((a, b) => b.count - a.count)
          .slice(0, MAX_QUOTED_RESPONSES);
        return { action, outcome, attempts, waitedMs, responses };
      }
      await sleep(Math.min(attempts * FIRST_GAP_MS, MAX_GAP_MS));
    }
  }

  /** Each attempt has a new client, and the services take turns. */
  async #attempt(
    f: string,
    inputs: readonly Value[],
    attempt: number,
    timeoutMs: number,
  ): Promise<void> {
    const { test, nodes } = this.#clients;
    // An earlier input is known to be acceptable, but a new one is needed if the system demands unique ones.
    const isNew = typeof test.generator !== 'object' && this.#random.chance(1, 2);
    const value = isNew ? drawInput(test, f, this.#random) : this.#random.pick(inputs);
    const op: Op = { f, value, key: this.#nextKey++, id: this.#nextId++ };
    const user = await this.#clients.openUser(nodes[attempt % nodes.length]);
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      await this.#clients.callPrepare(user, op.key, signal);
      await this.#clients.callAction(user, op, signal);
    } finally {
      user.close();
    }
  }
}
