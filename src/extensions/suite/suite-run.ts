/** Takes a suite through one run: the set-up and `first_`, the commands under faults, and one ending. */
import { duration } from '../../base/format.ts';
import { random } from '../../base/random.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Doubt } from '../../checkers/suite/suite-events.ts';
import { recordInMemory } from '../../history/recorder.ts';
import { ClientPool } from '../../runner/clients/client-pool.ts';
import { KeyPool } from '../../runner/clients/key-pool.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { OwnLoad, RunControls } from '../../runner/run/run-extension.ts';
import type { Session, System, SystemEvent } from '../../cluster/system.ts';
import type { Collector } from './collector.ts';
import type { CommandRunner } from './command-runner.ts';
import type { Services } from './services.ts';
import type { SuiteLog } from './suite-log.ts';
import {
  COMMAND_CONCURRENCY,
  COMMANDS_PER_SECOND,
  createGenerator,
  SUITE_WORKLOAD,
} from './suite-workload.ts';
import type { Command, Template } from './template.ts';

/** The parts that exist from the start of the services until the end of the run. */
export interface SuiteParts {
  readonly plan: Plan & Required<Pick<Plan, 'suite'>>;
  readonly system: Pick<System, 'nowNs' | 'at'>;
  readonly services: Services;
  readonly collector: Collector;
  readonly commands: CommandRunner;
  readonly log: SuiteLog;
  readonly closed: AbortController;
}

export interface PreparedSuite {
  readonly template: Template;
  readonly servers: readonly string[];
  readonly clients: readonly string[];
  /** It is false if the set-up or `first_` did not succeed, so that the run must end at once. */
  readonly isReady: boolean;
  readonly warnings: readonly string[];
}

export const POLL_MS = 50;
const RECOVERY_POLL_MS = 500;
/** Short commands finish sooner than they can be terminated. */
const GRACE_NS = 2e9;
/** How long drivers that report assertions get to complete for the first time. */
const COMPLETION_NS = 15e9;

export class SuiteRun {
  /** It is present if the suite's commands are the run's operations. */
  readonly load: OwnLoad | undefined;
  readonly clients: readonly string[];
  readonly #parts: SuiteParts;
  readonly #prepared: PreparedSuite;
  readonly #generator: OwnLoad['next'];
  #run: RunControls | undefined;
  #pool: ClientPool | undefined;
  #stopped: Promise<void> | undefined;
  /** Whether commands were still running when the time for them was up. */
  #hasOverrun = false;
  #hasStoppedFaults = false;

  constructor(parts: SuiteParts, prepared: PreparedSuite) {
    const { plan, commands } = parts;
    const { template, clients } = prepared;
    const isAlone = plan.suite.mode === 'commands';
    this.#parts = parts;
    this.#prepared = prepared;
    const source = random(plan.seed).split('commands');
    this.#generator = createGenerator(template, source, () => commands.running);
    this.clients = clients;
    const isSelfDriven = template.drivers.length + template.anytime.length === 0;
    const openSession = (): Session => this.#openSession();
    this.load = isAlone ? { next: this.#generator, openSession, isSelfDriven } : undefined;
  }

  #openSession(): Session {
    return this.#parts.commands.openSession(this.#prepared.template.commands);
  }

  start(run: RunControls, exits: readonly SystemEvent[]): void {
    const { plan, system, log, collector } = this.#parts;
    this.#run = run;
    for (const event of exits) system.at(0, () => run.emit(event));
    for (const warning of this.#prepared.warnings) this.#note(warning);
    collector.stopFaults = (seconds) => this.#stopFaults(run, seconds);
    log.open(run);
    if (!this.#prepared.isReady) run.stop();
    else if (plan.suite.mode === 'combined' && this.#stopped === undefined) this.#startPool();
  }

  stop(): void {
    this.#pool?.stop();
    this.#parts.commands.isStopped = true;
    this.#stopped ??= this.#endCommands();
  }

  conclude(done: () => void): void {
    this.#run?.enter('ending');
    this.stop();
    void this.#conclude().then(done);
  }

  close(): void {
    this.#pool?.close();
    this.#parts.closed.abort();
  }

  /** Beside another workload, the commands have their own clients, whose operations stay out of its history. */
  #startPool(): void {
    const { plan, system, log } = this.#parts;
    this.#pool = new ClientPool({
      system: {
        nodes: [''],
        nowNs: () => system.nowNs(),
        at: (ns, fn) => system.at(ns, fn),
        session: () => this.#openSession(),
      },
      recorder: recordInMemory({ nowNs: () => log.nowNs() }),
      workload: { ...SUITE_WORKLOAD, next: (_, at) => this.#generator(at) },
      state: undefined,
      keys: new KeyPool({ keys: 1, opsPerKey: 0, distribution: 'uniform' }),
      slots: 1,
      clients: COMMAND_CONCURRENCY,
      ops: Infinity,
      pacing: { opsPerSecond: COMMANDS_PER_SECOND },
      faults: [],
      endNs: 0,
      random: random(plan.seed).split('command clients'),
      onDone: () => {},
    });
    this.#pool.start();
  }

  async #stopFaults(run: RunControls, seconds: number): Promise<void> {
    const { system } = this.#parts;
    const resume = run.suspendFaults();
    this.#hasStoppedFaults = true;
    await this.#waitUntil(() => !run.isFaulty());
    system.at(system.nowNs() + seconds * 1e9, resume);
  }

  /** Lets the commands finish. Before `eventually_`, it suffices that they have made progress since the faults began. */
  async #endCommands(): Promise<void> {
    const { commands, collector, system } = this.#parts;
    const stoppedNs = system.nowNs();
    const hasProgressed = (progressNs: number, patienceNs: number): boolean =>
      progressNs > (this.#firstFaultNs() ?? 0) && system.nowNs() >= stoppedNs + patienceNs;
    const mayTerminate = (): boolean =>
      this.#run?.isFaulty() === false &&
      this.#selectEnding()?.kind === 'eventually' &&
      (hasProgressed(commands.succeededNs, GRACE_NS) ||
        hasProgressed(collector.activeNs, COMPLETION_NS));
    this.#hasOverrun = !(await this.#waitUntil(
      () => commands.running.length === 0 || mayTerminate(),
    ));
    if (this.#isEndingEarly()) return commands.abandon();
    if (!(await commands.terminate()))
      this.#doubt('suite-incomplete', 'A command was still running after hermes had killed it.');
  }

  async #conclude(): Promise<void> {
    const { collector, log, plan } = this.#parts;
    await this.#stopped;
    await collector.flush();
    const { activeNs } = collector;
    const lacksFaults = plan.faults.length > 0 && this.#firstFaultNs() === undefined;
    // A longer run, which is the usual remedy, does not help if the quiet periods overlap.
    if (lacksFaults && this.#hasStoppedFaults && !this.#isEndingEarly())
      this.#note('the calls of $ANTITHESIS_STOP_FAULTS may have postponed every fault');
    if (this.#prepared.isReady && this.#prepared.template.endings.length > 0) await this.#end();
    await collector.flush(true);
    if (collector.withoutLibrary.size > 0)
      this.#note(
        `an SDK in ${[...collector.withoutLibrary].join(', ')} did not load the native library, which needs x86-64 and, in Go, cgo; its random numbers are not seeded, and processes that start simultaneously within one command or service may overwrite each other's assertions`,
      );
    log.record('end', { activeNs });
  }

  /** A `finally_` command may assume that all others have run to completion. */
  #selectEnding(): Command | undefined {
    const isComplete = this.#parts.commands.interrupted === undefined;
    return this.#prepared.template.endings.find(({ kind }) => isComplete || kind === 'eventually');
  }

  async #end(): Promise<void> {
    const { commands, log, plan } = this.#parts;
    const limit = duration(plan.suite.timeoutMs);
    const ending = this.#selectEnding();
    if (ending !== undefined) await this.#awaitRecovery();
    if (this.#isEndingEarly())
      return this.#doubt('suite-incomplete', 'The run was stopped before the ending of the suite.');
    const { name } = commands.interrupted ?? {};
    if (ending === undefined && this.#hasOverrun)
      return this.#doubt(
        'suite-incomplete',
        `No finally_ command could run, because the other commands were still running ${limit} after the last fault. If they need longer, raise --suite-timeout.`,
      );
    if (ending === undefined)
      return log.record('weakness', {
        why: `no finally_ command ran, because a fault interrupted ${name}`,
      });
    const result = commands.run(ending, 'ending');
    const hasEnded = await this.#waitUntil(() => commands.running.length === 0);
    await commands.abandon();
    const { outcome, error } = await result;
    if (outcome !== 'interrupted') return;
    if (hasEnded || this.#isEndingEarly())
      this.#doubt('suite-incomplete', `${ending.name} was interrupted: ${error}.`);
    else
      this.#doubt(
        'not-recovered',
        `${ending.name} did not finish within ${limit}, although all faults were healed. The system may be stuck; commands.log and the services' logs may show why. If the command needs longer, raise --suite-timeout.`,
      );
  }

  /** Many endings do not retry, so they would fail merely because a restart or a failover is still in progress. */
  async #awaitRecovery(): Promise<void> {
    const { services, plan, system } = this.#parts;
    if (this.#firstFaultNs() === undefined) return;
    const hasRecovered = (): Promise<boolean> =>
      services.haveRecovered(this.#prepared.servers).catch(() => false);
    await this.#waitUntil(hasRecovered, RECOVERY_POLL_MS);
    const untilNs = system.nowNs() + plan.suite.recoveryMs * 1e6;
    await this.#waitUntil(() => system.nowNs() >= untilNs);
  }

  #waitUntil(isDone: () => boolean | Promise<boolean>, intervalMs = POLL_MS): Promise<boolean> {
    const { timeoutMs } = this.#parts.plan.suite;
    return waitUntil(isDone, { intervalMs, timeoutMs, isCancelled: () => this.#isEndingEarly() });
  }

  #isEndingEarly(): boolean {
    const run = this.#run;
    // After a crash, the remaining commands would fail only because of it.
    return (
      this.#parts.closed.signal.aborted ||
      (run !== undefined && (run.isEndingEarly() || run.hasCrash()))
    );
  }

  #firstFaultNs(): number | undefined {
    return this.#run?.recorder.history.nemesis[0]?.time;
  }

  #note(text: string): void {
    this.#run?.emit({ type: 'note', text });
  }

  #doubt(reason: Doubt['reason'], why: string): void {
    this.#parts.log.record('doubt', { reason, why });
  }
}
