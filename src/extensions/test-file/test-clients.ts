/** Turns a test's functions into the clients of a target. */
import { describeError, describeErrorUnmasked, WorkloadError } from '../../base/client-error.ts';
import { getOrCreate } from '../../base/get-or-create.ts';
import { given } from '../../base/given.ts';
import { locateAssertion } from '../../base/modules/user-exception.ts';
import { Definite, type Json, type Op, type Outcome, type Value } from '../../base/operation.ts';
import { redact, rememberCredentials } from '../../base/secrets.ts';
import type { FailedAssert } from '../../checkers/assertions/observations.ts';
import type { Client } from '../../cluster/target/client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { Network } from './network.ts';
import { isObservation } from './observation-queue.ts';
import type { Test } from './test.ts';
import { toJson } from './to-json.ts';
import { type Address, type Environment, UserClient } from './user-client.ts';
import type { ActionValues } from './evaluator.ts';

/** Checkers expect the result of these operations in `value`, and that of any other in `result`. */
const RETURNS_VALUE: ReadonlySet<string> = new Set(['read', 'txn']);

export class TestClients {
  readonly test: Test;
  readonly network: Network;
  readonly nodes: readonly NodeInfo[];
  /** Receives each `assert` or `expect` that fails in the test's own code. */
  onFailedAssert: (failure: FailedAssert, key?: number) => void = () => {};
  readonly #environment: Environment;
  /** The preparation of each key that has been used. */
  readonly #preparations = new Map<number, Promise<unknown>>();
  readonly #prepared = new Set<number>();
  readonly #abandoned = new Set<number>();
  /** The id of the latest call on each key. */
  readonly #latestIds = new Map<number, number>();
  /** The inputs and outcomes by id as the actions saw them, whereas the history masks errors and sorts members. */
  readonly #values = new Map<number, ActionValues>();

  constructor(
    test: Test,
    nodes: readonly NodeInfo[],
    address: Address,
    proxies: Environment['proxies'],
  ) {
    this.test = test;
    this.nodes = nodes;
    this.network = new Network(nodes);
    this.#environment = { ...address, test, network: this.network, proxies };
  }

  get usedKeys(): string[] {
    return Array.from(this.#preparations.keys(), (key) => this.nameKey(key));
  }

  nameKey(key: number): string {
    return `${this.nodes[0]?.run}-${key}`;
  }

  /** Whether the key's state means anything yet, which it does not before its preparation has succeeded. */
  isPrepared(key: number): boolean {
    return this.test.prepare === undefined || this.#prepared.has(key);
  }

  /** Whether the key's preparation failed. */
  isAbandoned(key: number): boolean {
    return this.#abandoned.has(key);
  }

  takeValues(id: number): ActionValues | undefined {
    const values = this.#values.get(id);
    this.#values.delete(id);
    return values;
  }

  openUser(node = this.nodes[0] as NodeInfo): Promise<UserClient> {
    return UserClient.open(this.#environment, node);
  }

  async connect(node: NodeInfo): Promise<Client> {
    const user = await this.openUser(node).catch((error: unknown) => this.#rethrow(error));
    return {
      invoke: (op, signal) =>
        (isObservation(op) ? this.#observe(user, op, signal) : this.#act(user, op, signal)).catch(
          (error: unknown) => this.#rethrow(error),
        ),
      close: async () => user.close(),
    };
  }

  /** Prepares an unused key and calls an action on it, outside of the history. It throws their original errors. */
  async probe(user: UserClient, op: Op, signal: AbortSignal): Promise<void> {
    const preparation = this.#callPrepare(user, op.key, signal);
    this.#preparations.set(op.key, preparation);
    await preparation;
    await this.#callAction(user, op, signal);
  }

  /** Reports the error if it comes from an assertion that the user wrote. */
  reportAssert(error: unknown, subject: string, op?: Op): void {
    const place = locateAssertion(error);
    if (place === undefined) return;
    const call = op && { name: this.nameKey(op.key), ...given({ id: op.id }) };
    this.onFailedAssert({ subject, place, message: describeError(error), ...call }, op?.key);
  }

  async #act(user: UserClient, op: Op, signal: AbortSignal): Promise<Outcome> {
    const { f, key, id = 0, value } = op;
    this.#latestIds.set(key, id);
    this.#values.set(id, { input: value });
    await getOrCreate(this.#preparations, key, () => this.#prepare(user, key, signal));
    signal.throwIfAborted();
    const result = await this.#callAction(user, op, signal).catch((error: unknown) => {
      if (signal.aborted) throw error;
      this.#values.set(id, { input: value, error: describeErrorUnmasked(error) });
      this.reportAssert(error, `the action ${f}`, op);
      throw error;
    });
    if (!signal.aborted) this.#values.set(id, { input: value, result });
    if (RETURNS_VALUE.has(f)) return { type: 'ok', value: result as Value };
    return { type: 'ok', value, ...(result !== null && { result: result as Value }) };
  }

  async #callAction(user: UserClient, op: Op, signal: AbortSignal): Promise<Json> {
    const { f, key, id = 0, value } = op;
    const subject = `the action ${f}`;
    const extra = { key: this.nameKey(key), id, input: structuredClone(value) };
    const action = this.test.actions[f] as Test['actions'][string];
    return this.#takeResult(await user.call(action, { subject, signal, extra }), subject);
  }

  async #prepare(user: UserClient, key: number, signal: AbortSignal): Promise<void> {
    try {
      await this.#callPrepare(user, key, signal);
      this.#prepared.add(key);
    } catch (error) {
      this.#abandoned.add(key);
      if (error instanceof WorkloadError) throw error;
      throw new Definite(`prepare failed: ${describeError(error)}`);
    }
  }

  async #callPrepare(user: UserClient, key: number, signal: AbortSignal): Promise<void> {
    const { prepare } = this.test;
    if (prepare !== undefined)
      await user.call(prepare, { subject: 'prepare', signal, extra: { key: this.nameKey(key) } });
  }

  async #observe(user: UserClient, op: Op, signal: AbortSignal): Promise<Outcome> {
    const extra = { key: this.nameKey(op.key) };
    const options = { subject: 'observe', signal, extra, allowsMissing: true };
    const observe = this.test.observe as NonNullable<Test['observe']>;
    const latestId = this.#latestIds.get(op.key);
    const state = await user.call(observe, options).catch((error: unknown) => {
      // An assertion in `observe` may assume that no call on the key is in flight.
      if (this.#latestIds.get(op.key) === latestId) this.reportAssert(error, 'observe', op);
      throw error;
    });
    return { type: 'ok', value: this.#takeResult(state, 'observe') as Value };
  }

  #takeResult(returned: unknown, subject: string): Json {
    const result = toJson(returned, subject);
    rememberCredentials(result, this.nodes[0]?.run);
    return result;
  }

  /** Replaces an error with one that holds no credential, and that the runner does not take for a mistake. */
  #rethrow(error: unknown): never {
    if (error instanceof WorkloadError) throw new WorkloadError(redact(error.message), error.hint);
    if (!(error instanceof Definite)) throw new Error(describeError(error));
    rememberCredentials(error.observed, this.nodes[0]?.run);
    throw new Definite(describeError(error), error.observed);
  }
}
