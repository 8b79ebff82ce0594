/** Turns a test's functions into the clients of a target. */
import { describeError, WorkloadError } from '../../base/client-error.ts';
import { getOrCreate } from '../../base/get-or-create.ts';
import { Definite, type Op, type Outcome, type Value } from '../../base/operation.ts';
import type { Client } from '../target/client.ts';
import type { NodeInfo } from '../target/node-info.ts';
import { Credentials } from './credentials.ts';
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
  readonly credentials = new Credentials();
  readonly network: Network;
  readonly nodes: readonly NodeInfo[];
  readonly #environment: Environment;
  /** The preparation of each key that has been used. */
  readonly #preparations = new Map<number, Promise<unknown>>();
  readonly #prepared = new Set<number>();
  readonly #abandoned = new Set<number>();
  /** The inputs and results by id as the actions saw them, whereas the history masks credentials and sorts members. */
  readonly #values = new Map<number, ActionValues>();

  constructor(test: Test, nodes: readonly NodeInfo[], address: Address) {
    this.test = test;
    this.nodes = nodes;
    this.network = new Network(nodes);
    this.#environment = { ...address, test, network: this.network, credentials: this.credentials };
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

  async #act(user: UserClient, op: Op, signal: AbortSignal): Promise<Outcome> {
    const { f, key, id = 0, value } = op;
    this.#values.set(id, { input: value });
    await getOrCreate(this.#preparations, key, () => this.#prepare(user, key, signal));
    signal.throwIfAborted();
    const subject = `the action ${f}`;
    const extra = { key: this.nameKey(key), id, input: structuredClone(value) };
    const action = this.test.actions[f] as Test['actions'][string];
    const result = toJson(await user.call(action, { subject, signal, extra }), subject);
    if (!signal.aborted) this.#values.set(id, { input: value, result });
    const masked = this.credentials.maskValue(result) as Value;
    if (RETURNS_VALUE.has(f)) return { type: 'ok', value: masked };
    return { type: 'ok', value, ...(masked !== null && { result: masked }) };
  }

  async #prepare(user: UserClient, key: number, signal: AbortSignal): Promise<void> {
    const { prepare } = this.test;
    if (prepare === undefined) return;
    try {
      await user.call(prepare, { subject: 'prepare', signal, extra: { key: this.nameKey(key) } });
      this.#prepared.add(key);
    } catch (error) {
      this.#abandoned.add(key);
      if (error instanceof WorkloadError) throw error;
      throw new Definite(`prepare failed: ${describeError(error)}`);
    }
  }

  async #observe(user: UserClient, { key }: Op, signal: AbortSignal): Promise<Outcome> {
    const options = { subject: 'observe', signal, extra: { key: this.nameKey(key) } };
    const observe = this.test.observe as NonNullable<Test['observe']>;
    const state = await user.call(observe, { ...options, allowsMissing: true });
    return { type: 'ok', value: toJson(state, 'observe') as Value };
  }

  /** Replaces an error with one that holds no credential, and that the runner does not take for a mistake. */
  #rethrow(error: unknown): never {
    if (error instanceof WorkloadError)
      throw new WorkloadError(this.credentials.maskText(error.message), error.hint);
    const message = this.credentials.maskText(describeError(error));
    throw error instanceof Definite ? new Definite(message, error.observed) : new Error(message);
  }
}
