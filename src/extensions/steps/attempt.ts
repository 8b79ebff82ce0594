/** Runs one schedule, or one undisturbed call, on a fresh key. */
import { duration } from '../../base/format.ts';
import type { Op, Outcome, Value } from '../../base/operation.ts';
import { waitAtMost, waitUntil } from '../../base/timers.ts';
import type {
  PlannedCall,
  Scenario,
  Schedule,
  TraceLine,
} from '../../checkers/steps/step-events.ts';
import { isConnectionError } from '../test-file/call-errors.ts';
import { Attribution, type Call } from './attribution.ts';
import type { Callers } from './callers.ts';
import type { Step } from './relay/link.ts';
import type { Services } from './services.ts';
import type { Tracer } from './tracer.ts';

/** The steps that an action takes after it has returned, as through a worker. */
export interface Tail {
  /** The longest pause before one of them. It is 0 if there are none. */
  readonly gapMs: number;
  readonly lastPoint: string | undefined;
}

export interface Stage {
  readonly tracer: Tracer;
  readonly callers: Callers;
  readonly services: Services;
  readonly stallMs: number;
  /** The tails that are known, by `nameTail`. */
  readonly tails: Map<string, Tail>;
  takeKey(): number;
  nameGroup(service: string): string;
  /** Observes a key, and resolves with whether an `eventually` assertion is still false, or with undefined for a violation. */
  inspect(key: number): Promise<boolean | undefined>;
}

/** A step that waits for the lock of an open transaction is taken for blocked after this time, and any other after a second. */
const LOCK_WAIT_MS = 60;
const BLOCKED_MS = 1000;
const MAX_HOLD_MS = 3000;
/** How long an action is watched for late steps the first time, and how long if its key has not settled. */
const FIRST_TAIL_MS = 400;
const MAX_TAIL_MS = 5000;
/** The late steps of a call are followed for at most this long. */
const MAX_LATE_MS = 10_000;
const SPINS = 3;
const FOLLOW_UP_ATTEMPTS = 3;
const POLL_MS = 10;

export class Attempt {
  readonly key: number;
  readonly schedule: Schedule | undefined;
  /** Whether every call that was not disturbed has got a response. */
  isNormal = true;
  isReached = false;
  first: Call | undefined;
  readonly #stage: Stage;
  readonly #attribution: Attribution;
  readonly #actions = new Map<Call, string>();
  readonly #isCancelled: () => boolean;

  constructor(stage: Stage, isCancelled: () => boolean, schedule?: Schedule) {
    this.#isCancelled = isCancelled;
    this.#stage = stage;
    this.schedule = schedule;
    this.key = stage.takeKey();
    this.#attribution = new Attribution(this.key, stage.tracer, stage.nameGroup);
  }

  get isCovered(): boolean {
    return this.isReached && this.isNormal;
  }

  /** Whether the application works on the key in the background, so that a violation may come later. */
  get hasTail(): boolean {
    return this.#attribution.calls.some((call) => (this.#getTail(call)?.gapMs ?? 0) > 0);
  }

  async run({ before, first }: Omit<Scenario, 'second'>): Promise<this> {
    const { tracer, callers, services } = this.#stage;
    const { schedule } = this;
    await services.revive();
    this.isNormal = await callers.prepare(this.key);
    tracer.claim = (sighting) => this.#attribution.claim(sighting);
    try {
      for (const call of before) if (this.isNormal) await this.#runAlone(call, 1);
      if (!this.isNormal) return this;
      if (schedule === undefined) this.first = await this.#runAlone(first, 0);
      else if (schedule.kind === 'race') await this.#interleave(schedule);
      else if (schedule.kind === 'stall') await services.disturb(() => this.#interleave(schedule));
      else await services.disturb(() => this.#injectFault(schedule));
      this.isNormal &&= !this.#isCancelled();
      return this;
    } finally {
      this.#attribution.release();
      tracer.claim = undefined;
    }
  }

  async #runAlone(planned: PlannedCall, slot: number): Promise<Call> {
    const call = this.#begin(planned, slot);
    await this.#finish(call);
    call.isFinished = true;
    this.isNormal &&= call.outcome?.type !== 'info' && hasResponse(call);
    return call;
  }

  /** Holds the first call at its step while the second one runs. */
  async #interleave(schedule: Schedule): Promise<void> {
    const attribution = this.#attribution;
    const stallMs = schedule.kind === 'stall' ? this.#stage.stallMs : 0;
    const [first, step] = await this.#runToStep(schedule, stallMs + MAX_HOLD_MS);
    if (step === undefined) return;
    const length = stallMs > 0 ? ` for ${duration(stallMs)}` : '';
    this.#noteFault(first, step, `is held${length} before ${describeMoment(schedule, step)}`);
    await this.#pause(stallMs);
    const second = this.#begin(schedule.second, 1, MAX_HOLD_MS);
    const deadlineMs = performance.now() + MAX_HOLD_MS;
    await this.#until(
      () => this.#isOver(second) || this.#isBlocked(second, step) || performance.now() > deadlineMs,
    );
    attribution.release();
    restartWait(first);
    restartWait(second);
    await this.#until(() => this.#isOver(first) && this.#isOver(second));
    // An error such as a deadlock is a legitimate result of a race, but a timeout or a lost connection is not.
    this.isNormal &&= hasResponse(first) && hasResponse(second);
  }

  async #injectFault(schedule: Schedule): Promise<void> {
    const { callers, services, inspect } = this.#stage;
    const disturbed = await (schedule.side === 'idle'
      ? this.#resetIdle(schedule)
      : this.#cut(schedule));
    if (disturbed === undefined) return;
    await this.#finish(disturbed);
    await services.revive();
    callers.close();
    // A further call shows what the fault has left behind, but must not repair a key that has not settled.
    if ((await this.#observe(inspect)) !== false) return;
    for (let attempt = 1; attempt <= FOLLOW_UP_ATTEMPTS; attempt++) {
      const call = this.#begin(schedule.second, 1);
      await this.#finish(call);
      this.isNormal = hasResponse(call);
      if (this.isNormal || this.#isCancelled()) return;
      await this.#pause(BLOCKED_MS);
      await services.revive();
    }
  }

  /** Kills the service or resets its connection while the step is held. */
  async #cut(schedule: Schedule): Promise<Call | undefined> {
    const [first, step] = await this.#runToStep(schedule, MAX_HOLD_MS);
    if (step === undefined) return undefined;
    const { from } = step.link.route;
    const moment = describeMoment(schedule, step);
    const discard = (): void => this.#attribution.discard();
    if (schedule.kind === 'reset') {
      this.#noteFault(first, step, `the connection of ${from} is reset before ${moment}`);
      discard();
    } else {
      this.#noteFault(first, step, `${from} is killed before ${moment}`);
      const { tracer, services } = this.#stage;
      // The steps with which the service starts again belong to no call.
      const { claim } = tracer;
      tracer.claim = undefined;
      this.isReached = await services.restart(from, discard, this.#isCancelled);
      tracer.claim = claim;
    }
    restartWait(first);
    return first;
  }

  async #resetIdle({ first, second, point }: Schedule): Promise<Call | undefined> {
    const { tracer, nameGroup } = this.#stage;
    await this.#runAlone(first, 0);
    const links = tracer.listLinks(({ to }) => nameGroup(to) === nameGroup(point));
    this.isReached = links.length > 0;
    if (!this.isCovered) return undefined;
    const text = `the idle connections to ${point} are reset`;
    this.#note({ type: 'fault', service: links[0]?.route.from ?? '', text });
    for (const link of links) link.break();
    return this.#begin(second, 0);
  }

  /** Returns the first call, and the step at which it is held unless it has missed that. */
  async #runToStep(schedule: Schedule, extraMs: number): Promise<[Call, Step | undefined]> {
    const attribution = this.#attribution;
    const first = this.#begin(schedule.first, 0, extraMs);
    attribution.arm(first, schedule);
    await this.#until(() => attribution.isHolding || this.#isOver(first));
    this.isReached = attribution.isHolding;
    this.isNormal &&= this.isReached || hasResponse(first);
    return [first, this.isReached ? attribution.trapped : undefined];
  }

  #begin({ action, input }: PlannedCall, slot: number, extraMs = 0): Call {
    const { callers } = this.#stage;
    const { calls } = this.#attribution;
    const letter = String.fromCharCode(65 + calls.length);
    const call: Call = { letter, id: callers.takeId(), steps: [], activeMs: performance.now() };
    const service = callers.getNode(slot).name;
    calls.push(call);
    this.#actions.set(call, action);
    this.#note({ type: 'call', call: letter, service, text: action + formatValue(input) });
    const op: Op = { f: action, key: this.key, id: call.id, value: input as Value };
    void callers.call(slot, op, extraMs).then((outcome) => {
      call.outcome = outcome;
      restartWait(call);
      this.#note({
        type: 'return',
        call: letter,
        service,
        outcome: outcome.type,
        text: describeOutcome(op, outcome),
      });
      this.#attribution.onChange();
    });
    return call;
  }

  /** Waits until a call has returned and its late steps are over, and learns those if they are not known yet. */
  async #finish(call: Call): Promise<void> {
    const { tails, inspect } = this.#stage;
    await this.#until(() => this.#isOver(call));
    if (this.schedule !== undefined || !hasResponse(call) || this.#getTail(call)?.gapMs === 0)
      return;
    // A worker that polls may take seconds to begin.
    await waitUntil(async () => (await this.#observe(inspect)) !== true, {
      intervalMs: 10 * POLL_MS,
      timeoutMs: MAX_TAIL_MS,
      isCancelled: this.#isCancelled,
    });
    await this.#until(() => this.#isOver(call));
    const known = this.#getTail(call);
    // Late reads that no write follows, such as those of a search indexer, are not worth a wait after every call.
    call.steps.length =
      call.steps.findLastIndex(({ isLate, step }) => !isLate || step.isDurable) + 1;
    const late = call.steps.filter(({ isLate }) => isLate);
    if (known !== undefined && late.length === 0) return;
    // The first call is often slow, so the expected pause falls by up to half with each further one.
    const gapMs = Math.max((known?.gapMs ?? 0) / 2, ...late.map((step) => step.gapMs + 1));
    tails.set(this.#nameTail(call), { gapMs, lastPoint: late.at(-1)?.point });
  }

  async #observe(inspect: Stage['inspect']): Promise<boolean | undefined> {
    this.#attribution.isObserving = true;
    return inspect(this.key).finally(() => (this.#attribution.isObserving = false));
  }

  #isOver(call: Call): boolean {
    if (call.outcome === undefined) return false;
    if (this.#isCancelled() || performance.now() > (call.deadlineMs ?? 0)) return true;
    const tail = this.#getTail(call);
    // Only a pause shows that a call which is being learned, or which has yet to reach its step, has no further one.
    const last = call.steps.find(({ point }) => this.isReached && point === tail?.lastPoint);
    if (tail?.gapMs === 0 || last?.step.unanswered === 0) return true;
    const unknownMs = this.schedule === undefined ? FIRST_TAIL_MS : LOCK_WAIT_MS;
    const quietMs =
      tail === undefined ? unknownMs : Math.min(MAX_TAIL_MS, 2 * tail.gapMs + FIRST_TAIL_MS);
    return performance.now() - call.activeMs > quietMs;
  }

  #isBlocked(call: Call, held: Step): boolean {
    if (this.#attribution.isQueued(call)) return true;
    const recent = call.steps.slice(-SPINS).map(({ step }) => step);
    const results = new Set(
      recent.map(({ request, replies }) => request.shape + replies.at(-1)?.text),
    );
    // A call that repeats one step with one result is spinning on a lock.
    if (recent.length === SPINS && results.size === 1 && call.outcome === undefined) return true;
    const isWaiting = recent.at(-1)?.unanswered !== 0 && recent.length > 0;
    const limitMs = isWaiting && held.link.inTransaction ? LOCK_WAIT_MS : BLOCKED_MS;
    return call.outcome === undefined && performance.now() - call.activeMs > limitMs;
  }

  #getTail(call: Call): Tail | undefined {
    return this.#stage.tails.get(this.#nameTail(call));
  }

  /** A call whose outcome is unknown may have started the same work as one that succeeded. */
  #nameTail(call: Call): string {
    return `${this.#actions.get(call)} ${call.outcome?.type === 'fail'}`;
  }

  /** Each condition holds at the latest when its calls are over, and those have timeouts. */
  async #until(isDone: () => boolean): Promise<void> {
    while (!isDone())
      await waitAtMost(
        POLL_MS,
        new Promise<void>((resolve) => (this.#attribution.onChange = resolve)),
      );
  }

  #pause(ms: number): Promise<void> {
    const endMs = performance.now() + ms;
    return this.#until(() => this.#isCancelled() || performance.now() >= endMs);
  }

  #noteFault({ letter }: Call, step: Step, text: string): void {
    const described = this.schedule?.side === 'request' && {
      step: this.#stage.tracer.describe(step),
    };
    this.#note({ type: 'fault', call: letter, service: step.link.route.from, text, ...described });
  }

  #note(line: Untimed<TraceLine>): void {
    const { tracer } = this.#stage;
    tracer.getTrace(this.key).push({ ...line, timeNs: tracer.nowNs() });
  }
}

type Untimed<Line> = Line extends unknown ? Omit<Line, 'timeNs'> : never;

function restartWait(call: Call): void {
  call.activeMs = performance.now();
  call.deadlineMs = call.activeMs + MAX_LATE_MS;
}

function hasResponse({ outcome }: Call): boolean {
  if (outcome?.type === 'ok') return true;
  return (
    outcome !== undefined &&
    outcome.error !== 'timeout' &&
    !isConnectionError(new Error(outcome.error))
  );
}

function describeMoment({ side }: Schedule, { link }: Step): string {
  return side === 'request' ? `this reaches ${link.route.to}` : 'that reply arrives';
}

function describeOutcome({ f }: Op, outcome: Outcome): string {
  if (outcome.type !== 'ok')
    return `${outcome.type === 'fail' ? 'failed' : 'indeterminate'}: ${outcome.error}`;
  return `ok${formatValue((f === 'read' ? outcome.value : outcome.result) ?? null)}`;
}

function formatValue(value: unknown): string {
  return value === null ? '' : ` ${JSON.stringify(value)}`;
}
