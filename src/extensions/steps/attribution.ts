/**
 * Decides which call on a key each step belongs to, and holds the one that a schedule aims at. Every other step passes at
 * once, so a wrong decision can cost coverage, but cannot block the application.
 */
import type { Outcome } from '../../base/operation.ts';
import type { Schedule, TraceLine } from '../../checkers/steps/step-events.ts';
import type { Link, Step } from './relay/link.ts';
import type { Sighting, Tracer } from './tracer.ts';

export interface TakenStep {
  readonly step: Step;
  readonly signature: string;
  readonly point: string;
  readonly isPolled: boolean;
  /** Whether the call had already returned. */
  readonly isLate: boolean;
  /** The time since the call's previous step, reply or return. */
  readonly gapMs: number;
  readonly timeMs: number;
}

export interface Call {
  readonly letter: string;
  readonly id: number;
  steps: TakenStep[];
  /** When the call last began, took a step, got a reply or returned. */
  activeMs: number;
  outcome?: Outcome;
  /** When the wait for its late steps ends, even if they keep coming. */
  deadlineMs?: number;
  /** Whether it has run alone to its end, so that it takes no further step unless that mentions its id. */
  isFinished?: boolean;
}

/** A late step is a heartbeat or a poll if it occurs a third time, this long after the first. */
const PERIODIC_MS = 1000;

export class Attribution {
  readonly calls: Call[] = [];
  /** The step at which the trap has sprung. */
  trapped: Step | undefined;
  /** While this is set, the reads are those of an observation, and so are most writes of the service that responds to it. */
  isObserving = false;
  /** Called after every step and reply of a call. */
  onChange: () => void = () => {};
  readonly #key: number;
  readonly #tracer: Tracer;
  readonly #nameGroup: (service: string) => string;
  readonly #owners = new Map<Step, Call>();
  readonly #transactions = new Map<Link, Call>();
  /** The lines of the requests that have not been forwarded yet. */
  readonly #deferred: (() => TraceLine)[] = [];
  #trap: (Pick<Schedule, 'point' | 'side'> & { readonly call: Call }) | undefined;
  #held: Link | undefined;

  constructor(key: number, tracer: Tracer, nameGroup: (service: string) => string) {
    this.#nameGroup = nameGroup;
    this.#key = key;
    this.#tracer = tracer;
  }

  /** Whether the step has been reached, and the reply has arrived if that is what is held. */
  get isHolding(): boolean {
    return (
      this.#held !== undefined && (this.#trap?.side === 'request' || this.trapped?.unanswered === 0)
    );
  }

  arm(call: Call, { point, side }: Schedule): void {
    this.#trap = { call, point, side };
  }

  /** Forwards what is being held. It also disarms the trap. */
  release(): void {
    for (const createLine of this.#deferred.splice(0))
      this.#tracer.getTrace(this.#key).push(createLine());
    this.#held?.requests.release();
    this.#held?.replies.release();
    this.#held = this.#trap = undefined;
  }

  /** Discards what is being held, together with its connection. */
  discard(): void {
    this.#held?.break();
    this.#deferred.length = 0;
    this.#held = this.#trap = undefined;
  }

  /** Returns whether a step of the call waits behind the held one, on a connection that they share. */
  isQueued({ steps }: Call): boolean {
    return steps.at(-1)?.step.link === this.#held;
  }

  claim(sighting: Sighting): boolean {
    const { step } = sighting;
    const call = this.#owners.get(step) ?? this.#findCall(sighting);
    if (call === undefined) return false;
    if (!this.#owners.has(step)) this.#take(call, sighting);
    if (sighting.side === 'reply' && step.link.inTransaction)
      this.#transactions.set(step.link, call);
    else if (sighting.side === 'reply') this.#transactions.delete(step.link);
    call.activeMs = performance.now();
    this.onChange();
    return true;
  }

  #findCall(sighting: Sighting): Call | undefined {
    const { step, side, content, keys, isBackground } = sighting;
    const { link, request } = step;
    if (this.isObserving && request.kind === 'read') return undefined;
    if (link.inTransaction && this.#transactions.has(link)) return this.#transactions.get(link);
    const mentioned = this.calls.findLast(({ id }) => content.includes(String(id)));
    const { from } = link.route;
    // An observation may write too, as when it renews a session, and its replies may contain the ids of the calls.
    if (this.isObserving && this.#isServer(from) && (side === 'reply' || mentioned === undefined))
      return undefined;
    const isNamed = mentioned !== undefined || keys.includes(this.#key);
    if (!isNamed && (keys.length > 0 || isBackground || side === 'reply')) return undefined;
    if (this.#forgetPeriodic(sighting, isNamed)) return undefined;
    const free = this.calls.filter(
      (call) => !call.isFinished && (this.#held === undefined || call !== this.#trap?.call),
    );
    const inFlight = free.filter(
      ({ outcome, steps }) => !outcome && (steps[0]?.step.link.route.from ?? from) === from,
    );
    const begun = inFlight.filter(({ steps }) => steps.length > 0);
    // An id also travels as data, so it decides only in a service that is answering no call, such as a worker.
    return (
      begun.find(({ steps }) => steps.at(-1)?.step.unanswered === 0) ??
      (mentioned?.outcome ? mentioned : inFlight.at(-1)) ??
      mentioned ??
      free.findLast(({ steps }) => steps.at(-1)?.step.link.route.from === from) ??
      free.at(-1)
    );
  }

  /** Returns whether the step is periodic, in which case a call that kept taking it would never be over. */
  #forgetPeriodic({ step, signature }: Sighting, isNamed: boolean): boolean {
    const { renewals } = this.#tracer;
    const shapes = step.requests.map(({ shape }) => shape);
    const isRenewal = shapes.every((shape) => renewals.has(shape));
    if (isRenewal && this.calls.some(({ outcome }) => outcome)) return true;
    // The steps of a long job name its key too, but they differ in their parameters.
    const isSame = (each: TakenStep): boolean =>
      each.isLate &&
      each.signature === signature &&
      (!isNamed || each.step.request.text === step.request.text);
    const call = this.calls.find(({ steps }) => {
      const [first, second] = steps.filter(isSame);
      return first && second && performance.now() - first.timeMs > PERIODIC_MS;
    });
    if (call === undefined) return false;
    // After a disturbance, the step may instead be part of a retry.
    if (this.trapped !== undefined) return !isNamed;
    if (isNamed) for (const shape of shapes) renewals.add(shape);
    this.#tracer.addBackground(step);
    call.steps = call.steps.filter((each) => !isSame(each));
    return true;
  }

  /** Returns whether the service is an instance of the one that received the calls, as opposed to a worker. */
  #isServer(service: string): boolean {
    return this.calls.some(
      ({ steps: [first] }) =>
        first?.isLate === false &&
        this.#nameGroup(first.step.link.route.from) === this.#nameGroup(service),
    );
  }

  #take(call: Call, { step, side, signature }: Sighting): void {
    const { link } = step;
    const point = `${signature} #${call.steps.filter((each) => each.signature === signature).length + 1}`;
    const gapMs = performance.now() - call.activeMs;
    call.steps.push({
      step,
      signature,
      point,
      gapMs,
      timeMs: performance.now(),
      isPolled: side === 'reply',
      isLate: call.outcome !== undefined,
    });
    this.#owners.set(step, call);
    const trap = this.#trap;
    if (
      trap?.call === call &&
      trap.point === point &&
      (side === 'request' || trap.side === 'reply')
    ) {
      this.trapped = step;
      this.#held = link;
      link[trap.side === 'request' ? 'requests' : 'replies'].hold();
    }
    const described = this.#tracer.describe(step);
    const createLine = (): TraceLine => ({
      type: 'step',
      call: call.letter,
      service: link.route.from,
      timeNs: this.#tracer.nowNs(),
      step: described,
    });
    if (link.requests.isHeld) this.#deferred.push(createLine);
    else this.#tracer.getTrace(this.#key).push(createLine());
  }
}
