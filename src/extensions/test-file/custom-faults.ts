/** Runs the faults that a test defines. They run in this process, because they use the test's clients. */
import { describeError, WorkloadError } from '../../base/client-error.ts';
import type { NodeName } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { redactValue, rememberCredentials } from '../../base/secrets.ts';
import { truncate } from '../../base/truncate.ts';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import { matchNodes } from '../../cluster/roles/scope.ts';
import type { System } from '../../cluster/system.ts';
import type { CustomFault, FaultContext, Test } from './test.ts';
import type { TestClients } from './test-clients.ts';
import { toJson } from './to-json.ts';
import { abortAfter, waitUntil } from '../../base/timers.ts';
import type { Injector } from '../../runner/run/run-extension.ts';
import { describeDisturbance, type Disturbances } from './disturbances.ts';

interface ActiveFault {
  readonly fault: Fault;
  readonly definition: CustomFault<unknown>;
  /** The services that the fault has killed or run a command in. */
  readonly nodes: Set<NodeName>;
  /** The ids of the kills that end with the fault. */
  readonly kills: Map<NodeName, number>;
  /** The functions that end its disturbance of each service in `nodes`. */
  readonly ends: (() => void)[];
  /** What `start` returned, if it did something. */
  started?: unknown;
  /** Resolves when `start` has returned or timed out. */
  starting?: Promise<unknown>;
  isHealed?: boolean;
  error?: string;
}

export interface FaultEnvironment {
  readonly system: Pick<System, 'inject' | 'undo' | 'exec' | 'erase'>;
  readonly clients: TestClients;
  readonly disturbances: Disturbances;
  /** All services, including those that no client connects to. */
  readonly services: readonly NodeName[];
  onMistake(error: WorkloadError): void;
}

const TIMEOUT_MS = 60_000;
const STOP_ATTEMPTS = 15;
const STOP_RETRY_MS = 1000;
/** The kills of custom faults get ids that no planned fault has. */
const FIRST_KILL_ID = 1_000_000;
const MAX_DETAIL_LENGTH = 1000;

export function listCustomFaults({ faults = [] }: Test): CustomFault<unknown>[] {
  return faults.filter((fault) => typeof fault === 'object' && 'start' in fault);
}

export class CustomFaults {
  readonly #environment: FaultEnvironment;
  readonly #active = new Map<number, ActiveFault>();
  readonly #healings = new Set<Promise<FaultReport>>();
  #nextKillId = FIRST_KILL_ID;

  constructor(environment: FaultEnvironment) {
    this.#environment = environment;
  }

  /** Returns an injector that leaves all other kinds to `builtIn`. */
  wrap(builtIn: Injector): Injector {
    return {
      inject: (fault, done) =>
        fault.kind === 'custom' ? void this.#inject(fault).then(done) : builtIn.inject(fault, done),
      undo: (id, done) =>
        this.#active.has(id) ? void this.#undo(id).then(done) : builtIn.undo(id, done),
    };
  }

  async #inject(fault: Fault): Promise<FaultReport> {
    const definition = listCustomFaults(this.#environment.clients.test).find(
      ({ name }) => name === fault.shape,
    );
    if (definition === undefined) {
      const error = `the test no longer has the fault "${fault.shape}"`;
      return { id: fault.id, nodes: [], links: [], counters: {}, bitten: false, error };
    }
    const active: ActiveFault = { fault, definition, nodes: new Set(), kills: new Map(), ends: [] };
    this.#active.set(fault.id, active);
    active.starting = this.#call(active, 'start', async (context) => {
      const started = await definition.start(context);
      if (started !== undefined) active.started = toJson(started, `start of "${fault.shape}"`);
    });
    await active.starting;
    return this.#report(active);
  }

  #undo(id: number): Promise<FaultReport> {
    const healing = this.#heal(this.#active.get(id) as ActiveFault);
    this.#active.delete(id);
    this.#healings.add(healing);
    return healing.finally(() => this.#healings.delete(healing));
  }

  /** Calls `stop`, and then restarts the services that the fault killed. */
  async #heal(active: ActiveFault): Promise<FaultReport> {
    await active.starting;
    const { definition, started } = active;
    const stop = async (context: FaultContext<unknown>): Promise<unknown> =>
      definition.stop?.(context, started);
    // The system may reject the step until it has recovered from the fault itself.
    let attempt = 0;
    if (started !== undefined)
      await waitUntil(() => this.#call(active, 'stop', stop, ++attempt), {
        intervalMs: STOP_RETRY_MS,
        timeoutMs: 2 * TIMEOUT_MS,
        isCancelled: () => attempt >= STOP_ATTEMPTS,
      });
    active.isHealed = true;
    for (const killId of active.kills.values()) {
      const { error } = await this.#ask((done) => this.#environment.system.undo(killId, done));
      if (error !== undefined) active.error ??= error;
    }
    for (const end of active.ends) end();
    return this.#report(active);
  }

  /** Heals the faults that are still active or being healed, because a service that hermes did not start outlives the run. */
  async undoAll(): Promise<string[]> {
    const started = [...this.#healings];
    const reports = await Promise.all([
      ...started,
      ...[...this.#active.keys()].map((id) => this.#undo(id)),
    ]);
    return reports.flatMap(({ error }) => error ?? []);
  }

  /** Returns false if the call is worth repeating. Each attempt uses another service, in case one is unavailable. */
  async #call(
    active: ActiveFault,
    step: 'start' | 'stop',
    run: (context: FaultContext<unknown>) => Promise<unknown>,
    attempt = 0,
  ): Promise<boolean> {
    const { clients, onMistake } = this.#environment;
    const { fault, kills } = active;
    const subject = `${step} of the fault "${fault.shape}"`;
    const pickNode = (): TestClients['nodes'][number] | undefined => {
      const alive = clients.nodes.filter(({ name }) => !kills.has(name));
      return alive[(fault.id + attempt) % alive.length];
    };
    try {
      const user = await clients.openUser(pickNode());
      const extra = { ...this.#createActions(active), random: random(fault.params['seed'] ?? 0) };
      const options = { subject, signal: abortAfter(TIMEOUT_MS), extra, pickNode };
      await user.call(run, options).finally(() => user.close());
      if (step === 'stop') delete active.error;
      return true;
    } catch (error) {
      active.error = `${subject} failed: ${describeError(error)}`;
      if (error instanceof WorkloadError) onMistake(error);
      return error instanceof WorkloadError;
    }
  }

  #createActions(active: ActiveFault): Pick<FaultContext<unknown>, 'kill' | 'exec'> {
    const { system, services, disturbances } = this.#environment;
    const select = (call: string, service: string): NodeName => {
      // A function that has timed out keeps running, and nothing would restart a service that it killed now.
      if (active.isHealed) throw new Error(`${call} was called after the fault had been healed`);
      if (system.exec === undefined)
        throw new WorkloadError(
          `${call} is unavailable, because hermes did not start the service.`,
          'Give the test a Compose file, or use your own commands in the fault.',
        );
      const [node] = matchNodes(call, service, services) as [NodeName];
      active.nodes.add(node);
      active.ends.push(disturbances.begin(describeDisturbance({ ...active.fault, nodes: [node] })));
      return node;
    };
    return {
      kill: async (service, { wipe = false } = {}) => {
        const node = select('kill()', service);
        if (wipe && system.erase === undefined)
          throw new WorkloadError(
            'kill() cannot wipe a pod, because hermes does not erase volumes on Kubernetes.',
            'Remove its files with exec() before you kill it.',
          );
        await this.#kill(active, node);
        if (wipe) await system.erase?.(node);
      },
      exec: async (service, command) => {
        const argv = typeof command === 'string' ? ['sh', '-c', command] : command;
        const node = select('exec()', service);
        return (await system.exec?.(node, argv)) ?? '';
      },
    };
  }

  async #kill({ fault, kills }: ActiveFault, node: NodeName): Promise<void> {
    if (kills.has(node)) return;
    const id = this.#nextKillId++;
    kills.set(node, id);
    const kill: Fault = { ...fault, id, kind: 'kill', shape: 'one', nodes: [node], params: {} };
    const { error } = await this.#ask((done) => this.#environment.system.inject(kill, done));
    if (error !== undefined) throw new Error(error);
  }

  #ask(send: (done: (report: FaultReport) => void) => void): Promise<FaultReport> {
    return new Promise(send);
  }

  #report({ fault, nodes, kills, started, error }: ActiveFault): FaultReport {
    rememberCredentials(started);
    const text = JSON.stringify(redactValue(started ?? null));
    return {
      id: fault.id,
      nodes: [...nodes],
      links: [],
      counters: kills.size === 0 ? {} : { killed: kills.size },
      bitten: started !== undefined,
      ...(started !== undefined && { details: [truncate(text, MAX_DETAIL_LENGTH)] }),
      ...(error !== undefined && { error }),
    };
  }
}
