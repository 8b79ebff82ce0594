/** Relays an application's connections during one run, and knows what the relay cannot reach or may not disturb. */
import type { Duplex } from 'node:stream';
import { joinList } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { PreparedCluster } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Injector, Roles, RunControls, RunExtension } from '../../runner/run/run-extension.ts';
import type { TestRun } from '../test-file/test-run.ts';
import type { DirectContext } from './experiments/direct-attempt.ts';
import type { Permission } from './experiments/catalog.ts';
import { requireRelay } from './relay/bypass.ts';
import { Link, type Route } from './relay/link.ts';
import { RelayOutages } from './relay/outages.ts';
import type { Relay, RelayFactory, RelayOptions } from './relay/relay.ts';
import { Services } from './services.ts';
import { Tracer } from './tracer.ts';
import { REAL_CLOCK } from './clock.ts';
import type { AttemptContext } from './experiments/attempt.ts';
import { listRequiredServices, listStepRequirements, nameGroup } from './step-requirements.ts';
import type { Requirement } from '../../runner/requirements/requirement.ts';

export type StepsPlan = NonNullable<Plan['steps']>;

/** The steps that the application takes in this time, before any action, are polls and heartbeats. */
const IDLE_MS = 1200;

export class RelayRun implements RunExtension {
  readonly steps: StepsPlan;
  readonly tracer: Tracer;
  readonly services: Services;
  /** Why no experiment can run, if that is so. */
  obstacle: string | undefined;
  readonly #plan: Plan;
  readonly #test: TestRun;
  readonly #relay: Relay;
  readonly #outages: RelayOutages;
  /** The dependencies that a service has connected to. */
  readonly #connected = new Set<string>();
  #run: RunControls | undefined;

  constructor(
    plan: Plan,
    steps: StepsPlan,
    test: TestRun,
    name: string,
    createRelay: RelayFactory,
  ) {
    this.#plan = plan;
    this.steps = steps;
    this.#test = test;
    const { disturbances } = test;
    this.tracer = new Tracer({
      prefix: name,
      clock: REAL_CLOCK,
      isWorker: this.#isWorker,
      // The services connect before the clients exist.
      mayBeObserved: (keys) =>
        this.tracer.phase === 'running' && test.clients.observations.mayExplain(keys),
      isUndisturbed: (service) =>
        this.#run !== undefined &&
        !disturbances.isTarget(service) &&
        !disturbances.explain(service),
    });
    this.#outages = new RelayOutages(this.tracer.links);
    this.services = new Services(test, this.tracer, plan, REAL_CLOCK);
    const options: RelayOptions = {
      services: steps.services.race,
      onConnection: (...connection) => this.#addLink(...connection),
      onLost: (text: string) => this.#run?.emit({ type: 'gone', text, log: [] }),
    };
    this.#relay = createRelay(options);
    if (plan.clients.preflight !== true) this.obstacle = "the test's keys may depend on each other";
  }

  wrapTarget(target: Target): Target {
    return this.#relay.wrapTarget?.(target) ?? target;
  }

  async beforeStart(cluster: PreparedCluster): Promise<void> {
    try {
      const hasRoutes = await this.#relay.open(cluster);
      const advice = this.#plan.services?.processes
        ? 'no "env" names a dependency on this machine'
        : 'the project has no dependency';
      if (!hasRoutes) this.obstacle = this.#relay.obstacle ?? advice;
    } catch (error) {
      this.obstacle = `the connections cannot be relayed (${(error as Error).message})`;
    }
  }

  /** This precedes the test's preflight, whose calls would otherwise count as background work. */
  async prepare(): Promise<void> {
    this.tracer.phase = 'idle';
    const { budgetMs, traps } = this.steps;
    if (this.obstacle === undefined && (budgetMs > 0 || traps || this.#plan.comparison))
      await REAL_CLOCK.sleep(IDLE_MS);
    this.tracer.phase = 'running';
  }

  async reviewStart(hasFailed: boolean): Promise<void> {
    await this.#relay.reviewStart?.(hasFailed || this.#test.hasFailedStart);
    this.obstacle &&= this.#relay.obstacle ?? this.obstacle;
  }

  reviseRoles(roles: Roles): { roles: Roles } {
    const relayed = [...this.#connected].filter((name) => !roles.application?.includes(name));
    return { roles: { ...roles, relayed: relayed.toSorted() } };
  }

  wrapInjector(injector: Injector): Injector {
    return this.#outages.wrap(injector);
  }

  start(run: RunControls): void {
    for (const text of this.#relay.listNotes?.() ?? []) run.emit({ type: 'note', text });
    this.#run = run;
    this.tracer.nowNs = () => run.nowNs();
  }

  onOperation(event: HistoryEvent): void {
    this.tracer.takeOperation(event);
  }

  listRequirements(): Requirement[] {
    const remedy = this.obstacle && `no experiment could run, because ${this.obstacle}`;
    const required = listStepRequirements(this.#plan, [...this.#connected]).map((each) => ({
      ...each,
      ...given({ remedy }),
    }));
    const bypasses = this.#relay.listBypasses?.() ?? [];
    return required.length === 0 ? [] : [...bypasses.map(requireRelay), ...required];
  }

  async close(): Promise<string[]> {
    this.#relay.close();
    return [];
  }

  get requiredServices(): string[] {
    return listRequiredServices(this.#plan, [...this.#connected]);
  }

  get hasWorkers(): boolean {
    return this.steps.services.race.some(this.#isWorker);
  }

  /** Returns undefined if no experiment can run. */
  createContext(direct: DirectContext): AttemptContext | undefined {
    const { tracer, services, steps, obstacle } = this;
    if (obstacle !== undefined) return undefined;
    const { sharedSession } = this.#test.clients;
    const { stallMs } = steps;
    return { ...direct, tracer, services, stallMs, lateWork: new Map(), sharedSession };
  }

  /** Describes the connections whose steps no experiment can reach. */
  listGaps(): string[] {
    const encrypted = this.tracer.listEncrypted();
    return [
      this.obstacle && `all steps, because ${this.obstacle}`,
      encrypted.length > 0 &&
        `the connections to ${joinList(encrypted)} that use TLS (turn it off for the test, as with PGSSLMODE=disable)`,
      ...(this.#relay.listBypasses?.() ?? []).map(({ problem, remedy }) =>
        // A weak pass shows the remedy, but the steps alone may end as unknown.
        this.steps.isAlone ? `${problem} (${remedy})` : problem,
      ),
    ].filter((gap) => typeof gap === 'string');
  }

  #addLink(guessed: Route, client: Duplex, server: Duplex, findOwner?: () => string): void {
    const route = { ...guessed };
    const link = new Link(route, client, server, this.tracer);
    const identify = (): void => {
      route.from = findOwner?.() ?? route.from;
      this.#test.disturbances.addConnection(route.from, route.to);
    };
    this.#connected.add(route.to);
    this.tracer.links.add(link);
    if (findOwner === undefined) identify();
    else this.tracer.owners.add(link, identify);
    this.#outages.resetIfUnreachable(link);
  }

  /** Behind a proxy, the clients address none of the application's services, which then cannot be distinguished. */
  readonly #isWorker = (service: string): boolean => {
    const { nodes } = this.#plan;
    return (
      !nodes.includes(service) && nodes.some((node) => this.steps.services.race.includes(node))
    );
  };

  /** An experiment aims at a step of any instance, so it is allowed only if every instance may get it. */
  readonly allows: Permission = (kind, { from, to }) => {
    const { services } = this.steps;
    const instances = services.race.filter((service) => nameGroup(service) === nameGroup(from));
    const isSpared = kind === 'reset' && this.#plan.services?.spared.includes(to) === true;
    return !isSpared && instances.every((service) => services[kind].includes(service));
  };
}
