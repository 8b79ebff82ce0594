/**
 * The clients that make the calls of the experiments. Those in the slots 0 and 1 use different instances if there are several, and
 * any further one uses the instance of the first.
 */
import { outcomeFromError } from '../../../base/client-outcome.ts';
import { WorkloadError } from '../../../base/client-error.ts';
import { Definite, type Op, type Outcome } from '../../../base/operation.ts';
import { FIRST_EXPERIMENT_PROCESS } from '../../../checkers/steps/step-events.ts';
import type { Client } from '../../../cluster/target/client.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import type { TestClients } from '../../test-file/test-clients.ts';
import { raceAbort } from '../../../base/aborted.ts';
import { abortAfter } from '../../../base/timers.ts';

export class Callers {
  readonly #run: RunControls;
  readonly #clients: TestClients;
  readonly #connections = new Map<number, Promise<Client>>();
  readonly #processes = new Map<number, number>();
  readonly #failures = new Map<number, string>();
  #nextId: number;
  #nextProcess = FIRST_EXPERIMENT_PROCESS;
  #reservedIds: number[] = [];
  #isSwapped = false;

  constructor(run: RunControls, clients: TestClients, firstId: number) {
    this.#run = run;
    this.#clients = clients;
    this.#nextId = firstId;
  }

  takeId(): number {
    return this.#reservedIds.shift() ?? this.#nextId++;
  }

  /** Gives the next calls fresh ids that are ordered like these, because a state such as a maximum depends on that order. */
  orderIdsLike(ids: readonly number[]): void {
    const fresh = new Map(ids.toSorted((a, b) => a - b).map((id) => [id, this.#nextId++]));
    this.#reservedIds = ids.map((id) => fresh.get(id) as number);
  }

  isSynchronous(action: string): boolean {
    return this.#clients.isSynchronous(action);
  }

  getNode(slot: number): NodeInfo {
    const { nodes } = this.#clients;
    return nodes[Number((slot === 1) !== this.#isSwapped) % nodes.length] as NodeInfo;
  }

  /** Sets whether each client uses the instance of the other. No call may be in flight. */
  swapNodes(isSwapped: boolean): void {
    if (isSwapped !== this.#isSwapped && this.#clients.nodes.length > 1) this.close();
    this.#isSwapped = isSwapped;
  }

  /** Connects the clients and prepares a key, so that the steps of neither count as a call's. Returns whether that worked. */
  async prepare(key: number, slots = [0, 1]): Promise<boolean> {
    try {
      await Promise.all(slots.map((slot) => this.#connect(slot)));
      await this.#clients.prepareKey(key, abortAfter(this.#run.plan.clients.timeoutMs));
      return true;
    } catch (error) {
      if (error instanceof WorkloadError) throw error;
      for (const slot of slots) this.#disconnect(slot);
      return false;
    }
  }

  /** Makes a call and records it. `extraMs` is the time for which it may be held. */
  async call(slot: number, op: Op, extraMs: number): Promise<Outcome> {
    const { recordInvocation, recordCompletion, plan } = this.#run;
    const process = this.#processes.getOrInsertComputed(slot, () => this.#nextProcess++);
    const invocation = recordInvocation(process, op, this.getNode(slot).name);
    const signal = abortAfter(plan.clients.timeoutMs + extraMs);
    const outcome = await raceAbort(this.#connect(slot), signal)
      .then(async (client) => (await client.invoke(op, signal)) as Outcome)
      .catch((error: unknown) => {
        if (error instanceof WorkloadError) this.#run.abort(error);
        if (!(error instanceof Definite)) this.#disconnect(slot);
        return outcomeFromError(op, signal.aborted ? new Error('timeout') : error);
      });
    if (outcome.type === 'info') this.#processes.delete(slot);
    const failure = this.#clients.findFailure(op.id ?? 0);
    if (failure !== undefined) this.#failures.set(op.id ?? 0, failure);
    recordCompletion(invocation, outcome);
    return outcome;
  }

  /** Returns the error of a call that has failed, with the start of its response. */
  describeFailure(id: number): string | undefined {
    return this.#failures.get(id);
  }

  close(): void {
    for (const slot of this.#connections.keys()) this.#disconnect(slot);
  }

  #connect(slot: number): Promise<Client> {
    const connection = this.#connections.get(slot) ?? this.#clients.connect(this.getNode(slot));
    this.#connections.set(slot, connection);
    return connection;
  }

  #disconnect(slot: number): void {
    this.#connections.get(slot)?.then(
      (client) => client.close(),
      () => {},
    );
    this.#connections.delete(slot);
  }
}
