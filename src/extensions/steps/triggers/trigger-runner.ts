/** Sets triggers under the ordinary load, one fault at a time, and requires the application to recover from each. */
import type { Trigger } from '../../../checkers/steps/step-events.ts';
import { describeTrigger } from '../../../checkers/steps/trace-text.ts';
import { staggerSteps } from '../../../nemesis/disk-coverage.ts';
import { Budget, type TimeLimits } from '../budget.ts';
import { poll } from '../clock.ts';
import type { Permission } from '../experiments/catalog.ts';
import { nameGroup } from '../step-requirements.ts';
import { type ArmedTrigger, ArmedTriggers, type Trip } from './armed-triggers.ts';
import type { Firing } from './firings.ts';
import { type GateOptions, SettlingGate } from './settling-gate.ts';
import { type Candidate, nameRoute, nameTrigger } from './shape-census.ts';
import { isRepeatable, KILL_PASS, type Pass, REPETITIONS, RESET_PASSES } from './trigger-order.ts';

export interface TriggerRunnerOptions extends GateOptions {
  readonly allows: Permission;
  /** Whether the load may exceed its rate while a trigger is set. */
  readonly raisesLoad: boolean;
}

/** A rare request has this much of a head start over the most frequent one. */
const MAX_DELAY_MS = 200;
/** How long a trigger stays set, for a repetition, for the first reset of a read, and otherwise. */
const REPETITION_WAIT_MS = 1500;
const READ_WAIT_MS = 3000;
const WAIT_MS = 10_000;
/** If the request has not succeeded again after this time, the recovery is checked with calls of its own. */
const RECURRENCE_MS = 2000;
/** However slow the restarts are, the first kills leave the rest of the time to the resets. */
const KILLS_SHARE = 2 / 3;
const REPLAYS = 3;
const POLL_MS = 5;

export class TriggerRunner {
  readonly firings: Firing[] = [];
  readonly gate: SettlingGate;
  /** The firings from which the application has not recovered, if that is so. */
  unrecovered: readonly Firing[] | undefined;
  activity: string | undefined;
  readonly #options: TriggerRunnerOptions;
  /** For each service, the instance on which the resets are repeated, because each instance has its own pool. */
  readonly #instances = new Map<string, string>();
  readonly #repetitions = new Map<string, number>();
  /** The routes on which one connection has carried the whole load. */
  readonly #unpooled = new Set<string>();
  /** The triggers that were set in vain, and those that were so for a repetition. */
  readonly #missed = new Set<string>();
  readonly #tooRare = new Set<string>();
  /** The time of the current turn, which includes its waits. A replay has no limit. */
  #turn: Budget;

  constructor(options: TriggerRunnerOptions) {
    this.#options = options;
    this.gate = new SettlingGate(options);
    this.#turn = new Budget({ budgetMs: Infinity }, options.clock, options.services);
  }

  get candidates(): Candidate[] {
    const { tracer, allows } = this.#options;
    return tracer.shapes
      .listCandidates()
      .filter(({ trigger, shape }) => allows(trigger.kind, shape.route));
  }

  /** The resets that have not been repeated often enough to exhaust a pool. */
  get unrepeated(): Candidate[] {
    return this.candidates.filter((each) => isRepeatable(each) && this.#needsRepetition(each));
  }

  startTurn(limits: TimeLimits): void {
    this.#turn = new Budget(limits, this.#options.clock, this.#options.services);
  }

  /** Lets the load run without faults, after the workers have shown that they have started. */
  async countShapes(ms: number): Promise<void> {
    this.activity = 'counting the requests';
    await this.#settleBackgroundWork();
    const { clock, tracer } = this.#options;
    // Without a claimant, the tracer may skip the connections whose owner is unknown.
    const detach = tracer.attach(() => false);
    const polling = { intervalMs: POLL_MS, timeoutMs: ms, isCancelled: this.#isOver };
    await poll(clock, () => false, polling).finally(detach);
    const links = Map.groupBy(
      tracer.listLinks(() => true),
      ({ route }) => nameRoute(route),
    );
    for (const [route, { length }] of links) if (length === 1) this.#unpooled.add(route);
  }

  /** Sets the triggers that are due, or only those that `isSelected` accepts. */
  async run(isSelected: (trigger: Trigger) => boolean = () => true): Promise<void> {
    if (!this.candidates.some(({ trigger }) => isSelected(trigger))) return;
    // The first trigger must not be blamed for what the load or a timed fault has done before it.
    await this.#settle();
    const earlier = this.firings.length;
    await this.#runPass(KILL_PASS, this.#turn.takeShare(KILLS_SHARE), isSelected);
    const killed = this.firings.length;
    const resets = this.#turn.takeShare(1);
    for (const pass of RESET_PASSES) await this.#runPass(pass, resets, isSelected);
    await this.#confirmResets(killed);
    await this.#runPass(KILL_PASS, this.#turn.takeShare(1), isSelected);
    if (this.firings.length > earlier) await this.#conclude();
  }

  /** Repeats stored triggers. Returns false if the code has changed so that one of them no longer fires. */
  async replay(triggers: readonly Trigger[]): Promise<boolean> {
    for (const trigger of triggers) {
      const earlier = this.firings.length;
      const times = isRepeatable({ trigger }) ? REPETITIONS : REPLAYS;
      for (let i = 0; i < times && !this.#isOver(); i++) {
        await this.#settleBackgroundWork();
        this.activity = `replaying ${describeTrigger(trigger)}`;
        const service = this.firings[earlier]?.service;
        if (!(await this.#fire([{ trigger, service, fromMs: 0 }], WAIT_MS))) break;
      }
      await this.#confirmResets(earlier);
    }
    await this.#conclude();
    const fired = new Set(this.firings.map(({ trigger }) => nameTrigger(trigger)));
    return this.#isOver() || triggers.every((trigger) => fired.has(nameTrigger(trigger)));
  }

  readonly #isOver = (): boolean =>
    this.#options.isStopped() || this.gate.quietSinceNs !== undefined || this.gate.isCutShort;

  async #runPass(
    pass: Pass,
    budget: Budget,
    isSelected: (trigger: Trigger) => boolean,
  ): Promise<void> {
    const skipped = pass.repeats ? this.#tooRare : this.#missed;
    const isDue = (each: Candidate): boolean =>
      isSelected(each.trigger) &&
      !skipped.has(nameTrigger(each.trigger)) &&
      (!pass.repeats || this.#needsRepetition(each));
    // A trigger is set only if its keys are likely to settle in the time that is left.
    const hasTime = (): boolean =>
      !this.#isOver() && pass.hasTime(budget) && this.#turn.waitMs > this.gate.longestMs;
    while (hasTime()) {
      const due = this.candidates.filter((each) => pass.includes(each) && isDue(each));
      if (due.length === 0) return;
      await this.#settleBackgroundWork();
      if (!hasTime()) return;
      this.activity = pass.activity;
      const firstWaitMs = due.every(({ shape }) => shape.kind === 'read') ? READ_WAIT_MS : WAIT_MS;
      const waitMs = Math.min(pass.repeats ? REPETITION_WAIT_MS : firstWaitMs, budget.leftMs);
      if (!(await this.#fire(this.#arm(due, pass), waitMs)))
        for (const { trigger } of due) skipped.add(nameTrigger(trigger));
    }
  }

  #arm(due: readonly Candidate[], { repeats }: Pass): ArmedTrigger[] {
    const nowMs = this.#options.clock.nowMs();
    const delays = staggerSteps(
      due.map((each) => [each, each]),
      repeats ? 0 : MAX_DELAY_MS,
    );
    return delays.map(([{ trigger, shape }, delayMs]) => ({
      trigger,
      fromMs: nowMs + delayMs,
      service: repeats ? this.#instances.get(nameGroup(shape.route.from)) : undefined,
    }));
  }

  /** Returns whether one of the triggers has fired. */
  async #fire(triggers: readonly ArmedTrigger[], waitMs: number): Promise<boolean> {
    const { tracer, services } = this.#options;
    if (this.#isOver()) return false;
    const armed = new ArmedTriggers(triggers, tracer);
    const detach = tracer.attach((message) => armed.take(message));
    await this.#waitUnderLoad(() => armed.trip !== undefined, waitMs);
    const { trip } = armed;
    if (trip === undefined) detach();
    else {
      const inject = (): Promise<void> =>
        trip.trigger.kind === 'kill' ? this.#kill(trip) : this.#reset(trip, armed);
      await services.disturb(inject).finally(detach);
    }
    return trip !== undefined;
  }

  async #kill(trip: Trip): Promise<void> {
    const { run, services, isStopped } = this.#options;
    const resume = run.load.pause();
    this.#record(trip);
    await services.restart(trip.service, () => trip.step.link.break(), isStopped);
    await this.#confirmRecovery();
    resume();
  }

  /** The next reset waits until the same request has succeeded, so the last one before an outage is its cause. */
  async #reset(trip: Trip, armed: ArmedTriggers): Promise<void> {
    const { services } = this.#options;
    const { trigger, service, step } = trip;
    const { exits } = services;
    const name = nameTrigger(trigger);
    this.#record(trip);
    step.link.break();
    armed.awaitRecurrence();
    await this.#waitUnderLoad(() => armed.hasRecurred || services.exits > exits, RECURRENCE_MS);
    if (!armed.hasRecurred) await this.#confirmRecovery();
    if (this.#instances.getOrInsert(nameGroup(service), service) === service)
      this.#repetitions.set(name, (this.#repetitions.get(name) ?? 0) + 1);
    // A service that exits at a reset cannot accumulate leaks.
    if (services.exits > exits) this.#repetitions.set(name, REPETITIONS);
  }

  #record({ step, ...trip }: Trip): void {
    const { tracer } = this.#options;
    const inFlight = tracer.keysInFlight;
    const recent = this.gate.takeFiring();
    tracer.shapes.addFault(trip.trigger, step);
    this.firings.push({ ...trip, inFlight, unsettled: [...inFlight, ...recent] });
  }

  /**
   * Each reset of a single connection stalls all calls until it is back, which only the writes are worth. A client that
   * multiplexes its calls on that connection has no pool to exhaust.
   */
  #needsRepetition({ trigger, shape: { kind, route } }: Candidate): boolean {
    const isSingle = this.#unpooled.has(nameRoute(route));
    if (isSingle && (kind === 'read' || this.#options.tracer.shapes.isMultiplexed(route)))
      return false;
    return (this.#repetitions.get(nameTrigger(trigger)) ?? 0) < REPETITIONS;
  }

  /** One request may succeed again while another action keeps failing. */
  async #confirmResets(earlierFirings: number): Promise<void> {
    if (this.firings.length === earlierFirings) return;
    await this.#settleBackgroundWork();
    if (this.#options.isStopped() || this.gate.quietSinceNs !== undefined) return;
    await this.#confirmRecovery(this.firings.slice(earlierFirings));
  }

  /** This stops the run if the application does not recover. */
  async #confirmRecovery(causes = this.firings.slice(-1)): Promise<void> {
    const { run, services } = this.#options;
    const { trigger } = this.firings.at(-1) as Firing;
    const times = this.firings.filter(
      (each) => nameTrigger(each.trigger) === nameTrigger(trigger),
    ).length;
    const resume = run.load.pause();
    this.activity = 'waiting for the recovery';
    const isOneTrigger = causes.every((each) => nameTrigger(each.trigger) === nameTrigger(trigger));
    const fault = isOneTrigger
      ? describeTrigger(trigger, times)
      : `${causes.length} triggered resets`;
    if (!(await services.confirmRecovery(fault))) this.unrecovered = causes;
    resume();
  }

  /** Observes and retires the keys that have met a trigger, so that no later fault is mistaken for the cause of a failure. */
  async #conclude(): Promise<void> {
    for (const key of this.firings.flatMap(({ unsettled }) => unsettled))
      this.#options.run.keys.retire(key);
    await this.#settle();
  }

  async #settleBackgroundWork(): Promise<void> {
    if (this.#options.statuses.hasEventually) await this.#settle();
  }

  async #settle(): Promise<void> {
    if (!this.#isOver()) await this.gate.pass(this.#turn.waitMs);
  }

  async #waitUnderLoad(isDone: () => boolean, timeoutMs: number): Promise<void> {
    const { run, clock, raisesLoad } = this.#options;
    if (raisesLoad) run.load.startSurge([]);
    await poll(clock, isDone, { intervalMs: POLL_MS, timeoutMs, isCancelled: this.#isOver });
    run.load.stopSurge();
  }
}
