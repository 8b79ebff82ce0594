/** Relays an application's connections during one run, opens it with the schedules, and records the steps of failed keys. */
import type { Duplex } from 'node:stream';
import { joinList } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import { redact } from '../../base/secrets.ts';
import { sleep } from '../../base/timers.ts';
import type { Coverage, Trace } from '../../checkers/steps/step-events.ts';
import { formatTrace } from '../../checkers/steps/trace-text.ts';
import type { PreparedCluster } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { RunControls, RunExtension } from '../../runner/run/run-extension.ts';
import type { Progress } from '../../runner/run/run-record.ts';
import { getSettleMs } from '../test-file/settling.ts';
import type { TestRun } from '../test-file/test-run.ts';
import { drawInput, listUsedActions } from '../test-file/test-workload.ts';
import { Callers } from './callers.ts';
import { listFamilies, type Permission } from './catalog.ts';
import { Explorer } from './explorer.ts';
import { ComposeRelay } from './relay/compose-relay.ts';
import { Link, type Route } from './relay/link.ts';
import { ProcessRelay } from './relay/process-relay.ts';
import type { Relay } from './relay/relay.ts';
import { Services } from './services.ts';
import { Tracer } from './tracer.ts';
import { WatchList } from './watch-list.ts';
import { listStepEvidence, listStepObligations, nameGroup } from './step-obligations.ts';
import type { Evidence, Obligation } from '../../runner/obligations/obligation.ts';

type StepsPlan = NonNullable<Plan['steps']>;

/** The steps that the application takes in this time, before any action, are polls and heartbeats. */
const IDLE_MS = 1200;
/** The ids of the schedules' calls begin this far below those of the preflight. */
const ID_OFFSET = 500_000;

export class StepsRun implements RunExtension {
  readonly #plan: Plan;
  readonly #steps: StepsPlan;
  readonly #test: TestRun;
  readonly #tracer: Tracer;
  readonly #relay: Relay;
  /** The dependencies that a service has connected to. */
  readonly #connected = new Set<string>();
  /** Why no schedule can run, if that is so. */
  #obstacle: string | undefined;
  #run: RunControls | undefined;
  #explorer: Explorer | undefined;
  #lastKey: number | undefined;
  #reportedNs: number | undefined;
  #isOpen = false;
  #isStopped = false;
  #isFinished = false;

  constructor(plan: Plan, steps: StepsPlan, test: TestRun, name: string) {
    this.#plan = plan;
    this.#steps = steps;
    this.#test = test;
    const isBehindProxy = !plan.nodes.some((node) => steps.services.race.includes(node));
    this.#tracer = new Tracer({
      prefix: name,
      nameGroup,
      isWorker: (service) => !plan.nodes.includes(service) && !isBehindProxy,
    });
    const options = {
      services: steps.services.race,
      onConnection: (route: Route, client: Duplex, server: Duplex) => {
        this.#connected.add(route.to);
        test.disturbances.addConnection(route.from, route.to);
        this.#tracer.links.add(new Link(route, client, server, this.#tracer));
      },
      onLost: (text: string) => this.#run?.emit({ type: 'gone', text, log: [] }),
    };
    const { processes, groups = [] } = plan.services ?? {};
    this.#relay = processes ? new ProcessRelay(options, groups) : new ComposeRelay(options);
    if (plan.clients.preflight !== true)
      this.#obstacle = "the test's keys may depend on each other";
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
      if (!hasRoutes) this.#obstacle = advice;
    } catch (error) {
      this.#obstacle = `the connections cannot be relayed (${(error as Error).message})`;
    }
  }

  /** This precedes the test's preflight, whose calls would otherwise count as background work. */
  async prepare(): Promise<void> {
    this.#tracer.phase = 'idle';
    if (this.#obstacle === undefined && this.#steps.budgetMs > 0) await sleep(IDLE_MS);
    this.#tracer.phase = 'running';
  }

  start(run: RunControls): void {
    this.#run = run;
    this.#tracer.nowNs = () => run.nowNs();
  }

  async open(): Promise<void> {
    const run = this.#run as RunControls;
    const { monitor } = this.#test;
    const { budgetMs, isAlone } = this.#steps;
    if (monitor === undefined || budgetMs === 0) return;
    if (this.#obstacle === undefined) {
      const resume = monitor.suspend();
      const callers = new Callers(run, this.#test.clients, this.#test.preflightId - ID_OFFSET);
      this.#explorer = this.#createExplorer(
        run,
        callers,
        new WatchList(run, monitor, this.#test.clients.test),
      );
      this.#isOpen = true;
      await this.#explorer.run().finally(() => callers.close());
      this.#isOpen = false;
      this.#lastKey ??= this.#explorer.unrecoveredKey;
      resume(this.#explorer.quietSinceNs);
    }
    if (this.#isFinished) return;
    run.recorder.observe('steps', this.#describeCoverage());
    if (isAlone || this.#explorer?.quietSinceNs !== undefined) run.stop();
  }

  describeOpening(): Progress['opening'] {
    if (!this.#isOpen || this.#explorer === undefined) return undefined;
    const counts = Object.values(this.#explorer.coverage.schedules);
    const sum = (field: 'covered' | 'total'): number =>
      counts.reduce((total, each) => total + each[field], 0);
    const { activity } = this.#explorer;
    return { name: 'schedules', done: sum('covered'), total: sum('total'), ...given({ activity }) };
  }

  onOperation(event: HistoryEvent): void {
    this.#tracer.takeOperation(event);
  }

  stopLoad(): void {
    if (this.#isOpen && this.#run?.hasCrash() === true)
      this.#lastKey ??= [...(this.#explorer?.attempts.keys() ?? [])].at(-1);
    this.#isStopped = true;
  }

  /** Another checker may blame any key, so a test that has one gets the traces of all its schedules. */
  finish(): void {
    this.#isStopped = this.#isFinished = true;
    const { recorder } = this.#run ?? {};
    const failed = recorder?.history.observer?.filter(
      ({ f, value }) => f === 'failed-assert' || (f === 'observe' && 'needed' in value),
    );
    const scheduled =
      (this.#plan.checks?.length ?? 0) > 1 || !this.#test.observe
        ? this.#explorer?.attempts.keys()
        : [];
    const keys = new Set([
      this.#lastKey,
      ...(failed ?? []).map(({ key }) => key),
      ...(scheduled ?? []),
    ]);
    for (const key of keys)
      if (key !== undefined && this.#tracer.getTrace(key).length > 0)
        recorder?.observe('trace', this.#describeTrace(key), key);
  }

  listObligations(): Obligation[] {
    const remedy = this.#obstacle && `no schedule could run, because ${this.#obstacle}`;
    return listStepObligations(this.#plan, [...this.#connected]).map((each) => ({
      ...each,
      ...given({ remedy }),
    }));
  }

  listEvidence(): Evidence[] {
    return this.#explorer === undefined ? [] : listStepEvidence(this.#explorer.reach);
  }

  async close(): Promise<string[]> {
    this.#isStopped = true;
    this.#relay.close();
    return [];
  }

  #createExplorer(run: RunControls, callers: Callers, watchList: WatchList): Explorer {
    const { test } = this.#test.clients;
    const { budgetMs, stallMs, schedule } = this.#steps;
    const source = random(this.#plan.seed).split('steps');
    const families = schedule
      ? [{ ...schedule, seconds: [schedule.second] }]
      : listFamilies(listUsedActions(test, this.#plan), (action) =>
          drawInput(test, action, source),
        );
    const inspect = async (key: number): Promise<boolean | undefined> => {
      const { violated, pending } = await watchList.inspect(key);
      return violated === undefined ? pending !== undefined : undefined;
    };
    const stage = {
      tracer: this.#tracer,
      services: new Services(this.#test, this.#tracer, this.#plan),
      callers,
      stallMs,
      inspect,
      tails: new Map(),
      takeKey: () => run.keys.takeFresh(),
      nameGroup,
    };
    return new Explorer({
      stage,
      watchList,
      families,
      budgetMs,
      schedule,
      allows: this.#allows,
      settleMs: getSettleMs(test),
      isStopped: () => this.#isStopped,
      confirmRecovery: async (fault) => (await this.#test.recovery?.confirm(fault)) ?? true,
      onFinding: (...finding) => this.#announce(...finding),
    });
  }

  /** A schedule aims at a step of any instance, so it is allowed only if every instance may get it. */
  readonly #allows: Permission = (kind, { from, to }) => {
    const { services } = this.#steps;
    const instances = services.race.filter((service) => nameGroup(service) === nameGroup(from));
    const isSpared = kind === 'reset' && this.#plan.services?.spared.includes(to) === true;
    return !isSpared && instances.every((service) => services[kind].includes(service));
  };

  #announce(key: number, assertion: string, isSuspect: boolean): void {
    const heading = isSuspect
      ? `? suspect: "${assertion}" is false for key ${key}, whose state has stopped changing`
      : `✘ "${assertion}" is false for key ${key}`;
    const lines = [heading, ...formatTrace(this.#describeTrace(key)).map((line) => `  ${line}`)];
    this.#reportedNs ??= this.#run?.nowNs();
    this.#run?.announce(lines.map(redact));
  }

  #describeTrace(key: number): Trace {
    const explorer = this.#explorer;
    const attempt = explorer?.attempts.get(key);
    return {
      name: this.#test.clients.nameKey(key),
      lines: this.#tracer.getTrace(key),
      ...given({ schedule: attempt?.schedule, replays: explorer?.replays.get(key) }),
    };
  }

  #describeCoverage(): Coverage {
    const { schedules = {}, dependencies = [], gaps = [] } = this.#explorer?.coverage ?? {};
    const encrypted = this.#tracer.listEncrypted();
    const others = [
      this.#obstacle && `all steps, because ${this.#obstacle}`,
      encrypted.length > 0 && `the connections to ${joinList(encrypted)} that use TLS`,
    ].filter((gap) => typeof gap === 'string');
    return {
      schedules,
      dependencies,
      gaps: [...others, ...gaps],
      isAlone: this.#steps.isAlone,
      ...given({ lastKey: this.#lastKey, reportedNs: this.#reportedNs }),
    };
  }
}
