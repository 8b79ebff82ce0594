/**
 * Tests whether the system serves as it did before the faults: each action that succeeded on a fresh key is tried again on
 * fresh keys. The attempts are no calls of the history, so no assertion sees them.
 *
 * An action must succeed on as many instances as before, but not on the same ones, because a failover turns the active
 * instance into a standby. Each instance gets one attempt at a time, so that the attempts cannot overload it.
 */
import type { NodeName, Op, Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { abortAfter, waitUntil } from '../../base/timers.ts';
import type { ActionRecovery } from '../../checkers/assertions/observations.ts';
import { KeyedMutex } from '../../cluster/keyed-mutex.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { describeFailure, isTimeoutError, isUnavailability } from './call-errors.ts';
import type { TestClients } from './test-clients.ts';
import { drawInput } from './test-workload.ts';

export interface ProbeOptions {
  /** The inputs with which each action has succeeded on a fresh key so far. */
  readonly inputs: ReadonlyMap<string, Value[]> | undefined;
  /** Whether the addressed nodes are instances of the application. Otherwise, one success on any of them suffices. */
  readonly areInstances: boolean;
  readonly firstId: number;
  readonly timeoutMs: number;
}

export interface Deadline {
  readonly timeoutMs: number;
  isCancelled(): boolean;
}

/** What the actions of one probe share. */
interface Turns {
  readonly mutex: KeyedMutex;
  /** The instances on which an attempt has timed out. */
  readonly silent: Set<NodeName>;
}

/** The keys count down from here, below those of the preflight. */
const FIRST_KEY = -10_000;
const POLLING = { intervalMs: 200, maxIntervalMs: 2000 };
const MAX_QUOTED_RESPONSES = 3;
/** A single call may be rejected only because of its input. */
const COUNT_ROUNDS = 2;

export class RecoveryProbe {
  readonly #clients: TestClients;
  readonly #options: ProbeOptions;
  readonly #random = random(1);
  /** The only action that has been invoked on each key, or null once the key is no longer fresh. */
  readonly #freshKeys = new Map<number, string | null>();
  readonly #inputs: Map<string, Value[]>;
  /** The instances on which each action succeeded before the faults. */
  readonly #serving = new Map<string, Set<NodeName | undefined>>();
  #isCounted = false;
  #attempts = 0;

  constructor(clients: TestClients, options: ProbeOptions) {
    this.#clients = clients;
    this.#options = options;
    this.#inputs = new Map(options.inputs);
  }

  /** The largest number of instances on which an action has to succeed. */
  get instances(): number {
    return Math.max(1, ...Array.from(this.#serving.values(), ({ size }) => size));
  }

  /** The number of instances that the clients address, which is 1 if one success on any node suffices. */
  get addressed(): number {
    return this.#options.areInstances ? this.#clients.nodes.length : 1;
  }

  /** Calls all instances at the same moment, so that two which take turns as the active one count as one. */
  async countInstances(): Promise<void> {
    const { nodes } = this.#clients;
    this.#isCounted = true;
    if (!this.#options.areInstances || nodes.length < 2) return;
    for (const action of this.#inputs.keys())
      for (let round = 0; round < COUNT_ROUNDS && this.#count(action) < nodes.length; round++) {
        const calls = await Promise.allSettled(nodes.map((node) => this.#attempt(action, node)));
        const names = nodes.flatMap(({ name }, i) =>
          calls[i]?.status === 'fulfilled' ? name : [],
        );
        if (names.length > this.#count(action)) this.#serving.set(action, new Set(names));
      }
  }

  /** Receives each event of the workload's clients. */
  take(event: HistoryEvent, invocation: HistoryEvent, isBeforeFaults: boolean): void {
    const { f, value, node } = invocation;
    const key = invocation.key as number;
    if (!isBeforeFaults && event === invocation) this.#freshKeys.set(key, null);
    // A concurrent call of another action may have created what this one needs.
    const isFresh = this.#freshKeys.getOrInsert(key, f) === f;
    if (isFresh && event.type === 'ok') this.#inputs.getOrInsertComputed(f, () => []).push(value);
    if (!isFresh || event !== invocation) this.#freshKeys.set(key, null);
    if (isBeforeFaults && event.type === 'ok' && this.#options.areInstances && !this.#isCounted)
      this.#serving.getOrInsertComputed(f, () => new Set()).add(node);
  }

  /** The actions take turns, and each has the whole time from its first attempt. */
  run(deadline: Deadline): Promise<ActionRecovery[]> {
    const turns: Turns = { mutex: new KeyedMutex(), silent: new Set() };
    return Promise.all(
      Array.from(this.#inputs.keys(), (action) => this.#retry(action, deadline, turns)),
    );
  }

  #count(action: string): number {
    return this.#serving.get(action)?.size ?? 1;
  }

  async #retry(action: string, deadline: Deadline, turns: Turns): Promise<ActionRecovery> {
    const { nodes } = this.#clients;
    const failing = new Map(nodes.map(({ name }): [NodeName, unknown[]] => [name, []]));
    const spare = nodes.length - this.#count(action);
    const recovered = Promise.withResolvers<void>();
    let startMs: number | undefined;
    let attempts = 0;
    let waitedMs = 0;
    const tryOn = async (node: NodeInfo): Promise<boolean> => {
      if (failing.size <= spare) return true;
      // A run that has to end must not wait for one timeout of each action.
      if (deadline.isCancelled() && turns.silent.has(node.name)) return true;
      startMs ??= performance.now();
      const sinceMs = (waitedMs = Math.round(performance.now() - startMs));
      attempts += 1;
      await this.#attempt(action, node).then(
        () => failing.delete(node.name),
        (error: unknown) => {
          failing.get(node.name)?.push(error);
          if (isTimeoutError(error)) turns.silent.add(node.name);
        },
      );
      if (failing.size <= spare) recovered.resolve();
      return !failing.has(node.name) || sinceMs >= deadline.timeoutMs;
    };
    const polling = { ...POLLING, isCancelled: deadline.isCancelled };
    // A standby may leave its attempt unanswered, which must not delay the run.
    const loops = nodes.map((node) =>
      waitUntil(() => turns.mutex.run(node.name, () => tryOn(node)), polling),
    );
    await Promise.race([recovered.promise, Promise.all(loops)]);
    if (failing.size <= spare)
      return { action, outcome: 'recovered', attempts, waitedMs, responses: [] };
    const errors = [...failing.values()];
    const isUnavailable = errors.filter((each) => each.every(isUnavailability)).length > spare;
    const isComplete = waitedMs >= deadline.timeoutMs && errors.every(({ length }) => length > 0);
    const failure = isUnavailable ? 'unavailable' : 'rejected';
    return {
      action,
      outcome: isComplete ? failure : 'interrupted',
      attempts: errors.flat().length,
      waitedMs,
      responses: countResponses(errors.flat()),
      ...(nodes.length > 1 && { services: [...failing.keys()] }),
    };
  }

  /** Each attempt has a new client. */
  async #attempt(f: string, node: NodeInfo): Promise<void> {
    const { test } = this.#clients;
    const { firstId, timeoutMs } = this.#options;
    // An earlier input is known to be acceptable, but a new one is needed if the system demands unique ones.
    const isNew = typeof test.generator !== 'object' && this.#random.chance(1, 2);
    const value = isNew
      ? drawInput(test, f, this.#random)
      : this.#random.pick(this.#inputs.get(f) as Value[]);
    const op: Op = { f, value, key: FIRST_KEY - this.#attempts, id: firstId + this.#attempts };
    this.#attempts += 1;
    const user = await this.#clients.openUser(node);
    try {
      await this.#clients.callPrepare(user, op.key, abortAfter(timeoutMs));
      await this.#clients.callAction(user, op, abortAfter(timeoutMs));
    } finally {
      user.close();
    }
  }
}

function countResponses(errors: readonly unknown[]): ActionRecovery['responses'] {
  return Array.from(Map.groupBy(errors, describeFailure), ([text, { length }]) => ({
    text,
    count: length,
  }))
    .toSorted((a, b) => b.count - a.count)
    .slice(0, MAX_QUOTED_RESPONSES);
}
