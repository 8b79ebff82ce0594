/** Opens a system whose clients run a test's actions, and which injects its custom faults and observes its keys. */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeError, WorkloadError } from '../../base/client-error.ts';
import { describeException, toUserError } from '../../base/modules/user-exception.ts';
import type { NodeName } from '../../base/operation.ts';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import type { FaultReport } from '../../nemesis/fault.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { System, SystemEvent } from '../../cluster/system.ts';
import type { Target } from '../../cluster/target.ts';
import { getSecret, getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import { CustomFaults } from './custom-faults.ts';
import { Proxies } from './proxies.ts';
import type { Test } from './test.ts';
import { TestClients } from './test-clients.ts';
import { TestMonitor } from './test-monitor.ts';
import {
  isAlreadyRunning,
  isOnKubernetes,
  type PlanRequest,
} from '../../runner/plan/plan-request.ts';
import { describeAddress } from './test-target.ts';
import type { Address, UserClient } from './user-client.ts';
import { catchStrayErrors, isMistake } from './user-code.ts';
import { given } from '../../base/given.ts';

export interface TestRunOptions {
  readonly test: Test;
  /** The flags that say how to reach the system. */
  readonly flags: PlanRequest;
  /** All services, including those that no client connects to. */
  readonly services: readonly NodeName[];
  readonly proxies: readonly NodeName[];
}

const TEARDOWN_TIMEOUT_MS = 60_000;
const CONNECT_RETRY_MS = 250;

export async function openWithTest(
  options: TestRunOptions,
  base: Target,
  open: (target: Target) => Promise<System>,
): Promise<System> {
  const run = new TestRun({ ...options, address: await describeAddress(options.flags) }, base);
  try {
    return run.attach(await open(run.target));
  } catch (error) {
    await run.close();
    throw error;
  }
}

class TestRun {
  readonly target: Target;
  readonly #options: TestRunOptions & { readonly address: Address };
  readonly #proxies: Proxies;
  readonly #listeners: ((event: SystemEvent) => void)[] = [];
  readonly #notes = new Set<string>();
  readonly #stopCatching = catchStrayErrors((error) => this.#takeStrayError(error));
  #clients: TestClients | undefined;
  #faults: CustomFaults | undefined;
  #closed: Promise<string[]> | undefined;

  constructor(options: TestRunOptions & { readonly address: Address }, base: Target) {
    this.#options = options;
    this.#proxies = new Proxies(options.proxies);
    // The replicas can be compared only by the keys of the built-in workloads.
    const { peek: _, ...rest } = base;
    const hooks: Pick<Target, 'setup' | 'connect' | 'teardown'> = {
      setup: async (nodes, signal) => {
        await base.setup?.(nodes, signal);
        await this.#setUp(this.#useClients(nodes), signal);
      },
      connect: async (node) => (this.#clients as TestClients).connect(node),
      teardown: async (nodes, signal) => base.teardown?.(nodes, signal),
    };
    this.target = withSpec({ ...rest, ...hooks }, getSpec(base), getSecret(base));
  }

  attach(system: System): System {
    const clients = this.#useClients(system.infos ?? []);
    const { down } = clients.network;
    const killed = new Map<number, readonly NodeName[]>();
    const inject = system.inject.bind(system);
    const undo = system.undo.bind(system);
    const builtIn: Pick<System, 'inject' | 'undo'> = {
      inject: (fault, done) =>
        inject(fault, (report) => {
          if (fault.kind === 'kill' && fault.shape !== 'rolling')
            killed.set(fault.id, report.nodes);
          for (const node of killed.get(fault.id) ?? []) down.add(node);
          done(report);
        }),
      undo: (id, done) => {
        for (const node of killed.get(id) ?? []) down.delete(node);
        undo(id, done);
      },
    };
    const { exec } = system;
    const erase = isOnKubernetes(this.#options.flags) ? undefined : system.erase;
    const faults = new CustomFaults({
      system: { ...builtIn, ...given({ exec, erase }) },
      clients,
      services: this.#options.services,
      onMistake: (error) => this.#reportMistake(error),
    });
    this.#faults = faults;
    const onEvent = system.onEvent.bind(system);
    const stop = system.stop.bind(system);
    return Object.assign(system, {
      inject: (fault, done) => {
        this.#proxies.startFault(fault.id);
        if (fault.kind === 'custom') void faults.inject(fault).then(done);
        else builtIn.inject(fault, done);
      },
      undo: (id, done) => {
        const end = (report: FaultReport): void => {
          this.#proxies.endFault(id);
          done(report);
        };
        if (faults.has(id)) void faults.undo(id).then(end);
        else builtIn.undo(id, end);
      },
      onEvent: (listener) => {
        this.#listeners.push(listener);
        onEvent(listener);
      },
      stop: async () => {
        const left = await this.close();
        return { left: [...left, ...(await stop()).left] };
      },
      ...(isAlreadyRunning(this.#options.flags) && { firstId: randomInt(1, 2000) * 1e6 + 1 }),
      createObserver: (run) => new TestMonitor(run, system, clients),
    } satisfies Partial<System>);
  }

  /** Heals the custom faults, calls `teardown` and closes every connection. Returns whatever remains. */
  close(): Promise<string[]> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<string[]> {
    const left = [...((await this.#faults?.undoAll()) ?? []), ...(await this.#tearDown())];
    this.#clients?.network.close();
    this.#stopCatching();
    return left;
  }

  #useClients(nodes: readonly NodeInfo[]): TestClients {
    const { test, address } = this.#options;
    return (this.#clients ??= new TestClients(test, nodes, address, this.#proxies));
  }

  async #setUp(clients: TestClients, signal: AbortSignal): Promise<void> {
    const { setup } = clients.test;
    const user = await connectPatiently(clients, signal);
    try {
      if (typeof setup === 'function')
        await user.call(setup, { subject: 'setup', signal, extra: {} });
    } catch (error) {
      if (error instanceof UserError) throw error;
      const message = describeException('setup', error);
      throw new UserError(message, 'Fix the test, or wait in it until the service is ready.');
    } finally {
      user.close();
    }
  }

  async #tearDown(): Promise<string[]> {
    const clients = this.#clients;
    const teardown = clients?.test.teardown;
    if (clients === undefined || teardown === undefined) return [];
    const signal = AbortSignal.timeout(TEARDOWN_TIMEOUT_MS);
    try {
      const user = await clients.openUser();
      const options = { subject: 'teardown', signal, extra: { keys: clients.usedKeys } };
      await user.call(teardown, options).finally(() => user.close());
      return [];
    } catch (error) {
      return [`the data of the test: teardown failed (${describeError(error)})`];
    }
  }

  #takeStrayError(error: unknown): void {
    if (isMistake(error)) return this.#reportMistake(toUserError('a callback of the test', error));
    this.#clients?.reportAssert(error, 'a callback');
    const text = `the test's code or one of its clients left an error uncaught: ${describeError(error)}`;
    // One note suffices, because a lost connection makes every client report the same.
    if (this.#notes.size === 0) this.#emit({ type: 'note', text });
    this.#notes.add(text);
  }

  #reportMistake({ message, hint }: UserError): void {
    const error = new WorkloadError(redact(message), hint);
    this.#emit({ type: 'client-error', node: '', hook: 'invoke', error });
  }

  #emit(event: SystemEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}

/** Retries `connect`, because a database may reject logins for a while after it has opened its port. */
async function connectPatiently(clients: TestClients, signal: AbortSignal): Promise<UserClient> {
  for (;;) {
    try {
      return await clients.openUser();
    } catch (error) {
      if (error instanceof UserError) throw error;
      await sleep(CONNECT_RETRY_MS);
      if (signal.aborted) throw error;
    }
  }
}
