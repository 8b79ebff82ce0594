/** Runs one experiment, or one undisturbed call, on a fresh key. */
import { duration } from '../../../base/format.ts';
import type { Op, Outcome, Value } from '../../../base/operation.ts';
import type {
  PlannedCall,
  Scenario,
  Experiment,
  TraceLine,
} from '../../../checkers/steps/step-events.ts';
import { type Clock, poll } from '../clock.ts';
import { describeFault, describeMoment } from '../fault-text.ts';
import type { KeyState } from '../key-statuses.ts';
import type { Step } from '../relay/link.ts';
import type { Services } from '../services.ts';
import { nameGroup } from '../step-requirements.ts';
import type { Tracer } from '../tracer.ts';
import {
  BLOCKED_MS,
  isBlocked,
  isOver,
  isQueued,
  type LateWork,
  learnLateWork,
  listRelevantSteps,
  MAX_GAP_MS,
  nameLateWork,
} from './call-progress.ts';
import { CallTracker } from './call-tracker.ts';
import type { SharedSession } from '../../test-file/shared-session.ts';
import type { Baselines } from './baselines.ts';
import { findInterleaving } from './interleaving.ts';
import { hasFailure, type Performed } from './performed.ts';
import {
  type AttributedStep,
  type Call,
  createCall,
  hasResponse,
  mayHaveConflict,
} from './call.ts';
import type { Callers } from './callers.ts';

/** What all attempts of a run share. */
export interface AttemptContext {
  readonly clock: Clock;
  readonly tracer: Tracer;
  readonly callers: Callers;
  readonly services: Services;
  readonly stallMs: number;
  /** Whether a 5xx response to an undisturbed call is part of the application's behaviour. */
  readonly toleratesErrors?: boolean;
  /** Whether a call is over once it has returned, because the caller waits for its background work itself. */
  readonly ignoresLateWork?: boolean;
  /** How long a worker may pause before the last step of its job. Without `inspect`, nothing else shows that it is not done. */
  readonly workerPauseMs?: number;
  /** What has been learned about the background work of the actions, by `nameLateWork`. */
  readonly lateWork: Map<string, LateWork>;
  readonly baselines: Baselines;
  takeKey(): number;
  readonly sharedSession?: Pick<SharedSession, 'takeRace'>;
  /** Observes a key, and evaluates the assertions. Without this, no further call follows a fault. */
  readonly inspect?: ((key: number) => Promise<KeyState>) | undefined;
}

/** A call on another key that is ready to start. */
export interface LoadCall {
  readonly performed: Performed & { readonly lines: TraceLine[] };
  start(): Promise<void>;
}

/** A call is held for at most this long, in addition to some serial durations of the other one. */
const MAX_HOLD_MS = 3000;
const HELD_DURATIONS = 4;
const FOLLOW_UP_ATTEMPTS = 3;
const POLL_MS = 10;
/** A reset may discard a reply that its receiver has not read yet. */
const DELIVERY_MS = 20;

export class Attempt implements Performed {
  readonly key: number;
  readonly schedule: Experiment | undefined;
  hasResponses = true;
  isReached = false;
  isQueued = false;
  isConflictFree = false;
  steps: readonly AttributedStep[] = [];
  load: readonly Performed[] = [];
  readonly #loadCalls: readonly LoadCall[];
  readonly #context: AttemptContext;
  readonly #tracker: CallTracker;
  readonly #isCancelled: () => boolean;
  /** Whether the held call was released while the other one was still making progress. */
  #isReleasedEarly = false;

  constructor(
    context: AttemptContext,
    isCancelled: () => boolean,
    schedule?: Experiment,
    loadCalls: readonly LoadCall[] = [],
  ) {
    this.#loadCalls = loadCalls;
    this.#isCancelled = isCancelled;
    this.#context = context;
    this.schedule = schedule;
    this.key = context.takeKey();
    this.#tracker = new CallTracker(this.key, context.tracer);
  }

  get calls(): readonly Call[] {
    return this.#tracker.calls;
  }

  get lines(): TraceLine[] {
    return this.#context.tracer.getTrace(this.key);
  }

  get isCovered(): boolean {
    const hasHappened = this.schedule === undefined || (this.isReached && !this.#isReleasedEarly);
    return hasHappened && this.hasResponses;
  }

  get hasLateWork(): boolean {
    return this.calls.some((call) => (this.#getLateWork(call)?.gapMs ?? 0) > 0);
  }

  async run({ before, first }: Omit<Scenario, 'second'>, endsAtFailure = false): Promise<this> {
    const { tracer, callers, services } = this.#context;
    const { schedule } = this;
    await services.revive();
    this.hasResponses =
      !this.#isCancelled() && (await tracer.shapes.prepare(() => callers.prepare(this.key)));
    const detach = tracer.attach((message) => this.#tracker.claim(message));
    try {
      const goesOn = (): boolean => this.hasResponses && !(endsAtFailure && hasFailure(this.calls));
      for (const call of before) if (goesOn()) await this.#runAlone(call, 1);
      if (!goesOn()) return this;
      if (schedule === undefined) this.steps = listRelevantSteps(await this.#runAlone(first, 0));
      else if (schedule.kind === 'race') await services.race(() => this.#interleave(schedule));
      else if (schedule.kind === 'stall')
        await services.disturb(() => this.#interleave(schedule), 'delay');
      else await services.disturb(() => this.#injectFault(schedule));
      this.hasResponses &&= !this.#isCancelled();
      const { reached } = this.#tracker;
      if (schedule && reached && this.isCovered) tracer.shapes.addFault(schedule, reached);
      return this;
    } finally {
      this.#tracker.release();
      detach();
    }
  }

  async #runAlone(planned: PlannedCall, slot: number): Promise<Call> {
    const call = this.#begin(planned, slot);
    await this.#finish(call);
    if (this.schedule === undefined && hasResponse(call)) await this.#learnLateWork(call);
    this.#context.tracer.shapes.addCall(call.steps);
    if (hasResponse(call)) this.#context.baselines.add(call, (call.endMs as number) - call.startMs);
    call.isFinished = true;
    const isAcceptable = this.#context.toleratesErrors === true || call.outcome?.type !== 'info';
    this.hasResponses &&= isAcceptable && hasResponse(call);
    return call;
  }

  /** Holds the first call at its step while the second one runs. */
  async #interleave(schedule: Experiment): Promise<void> {
    const { clock, baselines, tracer } = this.#context;
    const baseline = baselines.get(schedule.second.action);
    const holdMs = MAX_HOLD_MS + HELD_DURATIONS * Math.ceil(baseline.longMs);
    const stallMs = schedule.kind === 'stall' ? this.#context.stallMs : 0;
    const [first, step] = await this.#runToStep(schedule, stallMs + holdMs);
    if (step === undefined) return;
    const length = stallMs > 0 ? ` for ${duration(stallMs)}` : '';
    this.#noteFault(first, step, `is held${length} ${describeMoment(schedule.side, step)}`);
    if (schedule.side === 'between') step.link.closeServer();
    await this.#until(this.#isCancelled, stallMs);
    const second = this.#begin(schedule.second, 1, holdMs);
    const cannotProceed = (): boolean => isBlocked(second, step, baseline, clock.nowMs());
    await this.#until(() => this.#isOver(second) || cannotProceed(), holdMs);
    this.#isReleasedEarly = second.outcome === undefined && !cannotProceed();
    this.isQueued = isQueued(second, step);
    const overlapping = first.outcome === undefined ? [...second.steps] : [];
    const hasTimedOut = first.outcome?.type === 'info';
    this.#tracker.release();
    this.#resume(first);
    this.#resume(second);
    await this.#finish(first, second);
    const isRace = schedule.kind === 'race';
    const isVisible = tracer.links.values().every(({ isEncrypted }) => !isEncrypted);
    this.isConflictFree =
      isRace && isVisible && !hasTimedOut && ![first, second].some(mayHaveConflict);
    // A stall may outlast the lock of a session, and another action may not take that lock.
    const { action } = schedule.first;
    const isEvidence = isRace && schedule.second.action === action;
    const interleaving = findInterleaving(first, step, isEvidence ? overlapping : []);
    this.#context.sharedSession?.takeRace(action, interleaving);
    // A service may exit or hang when it loses a connection, which the check of its recovery decides about.
    this.hasResponses &&= schedule.kind === 'reset' || (hasResponse(first) && hasResponse(second));
  }

  async #injectFault(schedule: Experiment): Promise<void> {
    const { callers, services } = this.#context;
    if (schedule.side === 'between') {
      await this.#interleave(schedule);
      await services.revive();
      return callers.close();
    }
    const disturbed = await (schedule.side === 'idle'
      ? this.#resetIdle(schedule)
      : this.#interrupt(schedule));
    if (disturbed === undefined) return;
    await this.#finish(disturbed);
    await services.revive();
    callers.close();
    // A further call shows what the fault has left behind, but must not repair a key that has not settled.
    if ((await this.#inspect()) !== 'settled') return;
    for (let attempt = 1; attempt <= FOLLOW_UP_ATTEMPTS; attempt++) {
      const call = this.#begin(schedule.second, 1);
      await this.#finish(call);
      this.hasResponses = hasResponse(call);
      if (this.hasResponses || this.#isCancelled()) return;
      await this.#until(this.#isCancelled, BLOCKED_MS);
      await services.revive();
    }
  }

  /** Kills the service or resets its connection while the step is held. */
  async #interrupt(schedule: Experiment): Promise<Call | undefined> {
    const tracker = this.#tracker;
    const [first, step] = await this.#runToStep(schedule, MAX_HOLD_MS);
    if (step === undefined) return undefined;
    // The body of an HTTP response may arrive after its headers.
    if (schedule.side === 'partial') await this.#context.clock.sleep(DELIVERY_MS);
    this.#noteFault(first, step, describeFault(schedule, step));
    if (schedule.side === 'transaction') await this.#resetAfterReply(step);
    else if (schedule.kind === 'reset') tracker.discard();
    else {
      tracker.isSuspended = true;
      this.isReached = await this.#context.services.restart(
        step.link.route.from,
        () => tracker.discard(),
        this.#isCancelled,
      );
      tracker.isSuspended = false;
    }
    this.#resume(first);
    return first;
  }

  /**
   * A pool may replace a broken connection only when another call needs one. The rest of the transaction can then reach the
   * replacement, in the middle of that call. Once one call of the load has returned, the others have filled the pool.
   */
  async #resetAfterReply({ link }: Step): Promise<void> {
    const { clock, tracer } = this.#context;
    const tracker = this.#tracker;
    const calls = this.#loadCalls;
    const service = link.route.from;
    let returned = 0;
    tracker.isSuspended = calls.length > 0;
    for (const call of calls) void call.start().then(() => (returned += 1));
    await this.#until(() => returned > 0 || calls.length === 0, BLOCKED_MS);
    link.requests.hold();
    link.replies.release();
    await clock.sleep(DELIVERY_MS);
    tracker.discard();
    const text = `a connection of ${service} is reset while the transaction of a call on another key is open`;
    for (const { performed } of calls)
      performed.lines.push({ type: 'fault', service, text, timeNs: tracer.nowNs() });
    await this.#until(() => returned === calls.length || this.#isCancelled());
    tracker.isSuspended = false;
    this.load = calls.map(({ performed }) => performed);
  }

  async #resetIdle({ first, second, point }: Experiment): Promise<Call | undefined> {
    await this.#runAlone(first, 0);
    const links = this.#context.tracer.listLinks(({ to }) => nameGroup(to) === nameGroup(point));
    this.isReached = links.length > 0;
    if (!this.isCovered) return undefined;
    const text = `the idle connections to ${point} are reset`;
    this.#note({ type: 'fault', service: links[0]?.route.from ?? '', text });
    for (const link of links) link.break();
    return this.#begin(second, 0);
  }

  /** Returns the first call, and the step at which it is held unless it has missed that. */
  async #runToStep(schedule: Experiment, extraMs: number): Promise<[Call, Step | undefined]> {
    const tracker = this.#tracker;
    const first = this.#begin(schedule.first, 0, extraMs);
    tracker.holdAt(first, schedule);
    await this.#until(() => tracker.isHolding || this.#isOver(first));
    this.isReached = tracker.isHolding;
    this.hasResponses &&= this.isReached || hasResponse(first);
    return [first, this.isReached ? tracker.reached : undefined];
  }

  #begin(planned: PlannedCall, slot: number, extraMs = 0): Call {
    const { callers, clock } = this.#context;
    const letter = String.fromCharCode(65 + this.calls.length);
    const id = callers.takeId();
    const call = createCall(planned, id, letter, clock.nowMs());
    const { action, input } = call;
    const service = callers.getNode(slot).name;
    this.#tracker.calls.push(call);
    this.#note({ type: 'call', call: letter, service, text: action + formatValue(input) });
    const op: Op = { f: action, key: this.key, id, value: input as Value };
    void callers.call(slot, op, extraMs).then((outcome) => {
      const text = describeOutcome(op, outcome, callers.describeFailure(id));
      call.outcome = outcome;
      call.endMs = clock.nowMs();
      this.#resume(call);
      this.#note({ type: 'return', call: letter, service, outcome: outcome.type, text });
      this.#tracker.onChange();
    });
    return call;
  }

  /** Waits until the calls have returned, which their timeouts ensure, and their late steps are over. */
  #finish(...calls: Call[]): Promise<void> {
    return this.#until(() => calls.every((call) => this.#isOver(call)));
  }

  async #learnLateWork(call: Call): Promise<void> {
    const { clock, lateWork } = this.#context;
    if (this.#getLateWork(call)?.gapMs === 0) return;
    // A worker that polls may take seconds to begin.
    await poll(clock, async () => (await this.#inspect()) !== 'pending', {
      intervalMs: 10 * POLL_MS,
      timeoutMs: MAX_GAP_MS,
      isCancelled: this.#isCancelled,
    });
    await this.#finish(call);
    lateWork.set(nameLateWork(call), learnLateWork(call, this.#getLateWork(call)));
  }

  async #inspect(): Promise<KeyState | undefined> {
    this.#tracker.isObserving = true;
    const state = await this.#context.inspect?.(this.key);
    this.#tracker.isObserving = false;
    return state;
  }

  #isOver(call: Call): boolean {
    if (this.#isCancelled()) return call.outcome !== undefined;
    const scheduled = this.isReached ? 'disturbed' : 'approaching';
    const phase = this.schedule === undefined ? 'learning' : scheduled;
    const { clock, workerPauseMs } = this.#context;
    return isOver(call, this.#getLateWork(call), phase, clock.nowMs(), workerPauseMs);
  }

  #getLateWork(call: Call): LateWork | undefined {
    if (this.#context.ignoresLateWork === true) return { gapMs: 0, lastPoint: undefined };
    return this.#context.lateWork.get(nameLateWork(call));
  }

  /** Restarts the wait for the late steps of a call. */
  #resume(call: Call): void {
    call.activeMs = call.resumedMs = this.#context.clock.nowMs();
  }

  async #until(isDone: () => boolean, timeoutMs = Infinity): Promise<void> {
    const { clock } = this.#context;
    const deadlineMs = clock.nowMs() + timeoutMs;
    while (!isDone() && clock.nowMs() < deadlineMs) {
      const changed = new Promise<void>((resolve) => (this.#tracker.onChange = resolve));
      await Promise.race([changed, clock.sleep(POLL_MS)]);
    }
  }

  #noteFault({ letter }: Call, step: Step, text: string): void {
    const described = this.schedule?.side === 'request' && {
      step: this.#context.tracer.describe(step),
    };
    this.#note({ type: 'fault', call: letter, service: step.link.route.from, text, ...described });
  }

  #note(line: Untimed<TraceLine>): void {
    this.lines.push({ ...line, timeNs: this.#context.tracer.nowNs() });
  }
}

type Untimed<Line> = Line extends unknown ? Omit<Line, 'timeNs'> : never;

export function describeOutcome({ f }: Op, outcome: Outcome, failure: string | undefined): string {
  if (outcome.type !== 'ok')
    return `${outcome.type === 'fail' ? 'failed' : 'indeterminate'}: ${failure ?? outcome.error}`;
  return `ok${formatValue((f === 'read' ? outcome.value : outcome.result) ?? null)}`;
}

export function formatValue(value: unknown): string {
  return value === null ? '' : ` ${JSON.stringify(value)}`;
}
