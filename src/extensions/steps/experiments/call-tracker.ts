/** Records the calls of one attempt with their steps, and holds the step that its experiment aims at. */
import type { Experiment, TraceLine } from '../../../checkers/steps/step-events.ts';
import type { Link, Step } from '../relay/link.ts';
import type { Message } from '../message.ts';
import type { Tracer } from '../tracer.ts';
import { type AttemptState, findCaller, isNamed, listRepetitions } from './attribution.ts';
import type { Call } from './call.ts';

export class CallTracker implements AttemptState {
  readonly key: number;
  readonly calls: Call[] = [];
  /** The step that the experiment has reached. */
  reached: Step | undefined;
  isObserving = false;
  /** While this is set, no step is attributed, because a service is starting. */
  isSuspended = false;
  /** Called after every step and reply of a call. */
  onChange: () => void = () => {};
  readonly #tracer: Tracer;
  readonly #owners = new Map<Step, Call>();
  readonly #transactions = new Map<Link, Call>();
  /** Nothing in a BEGIN shows whose it is, so it is traced with the next step, and is left to the triggers to disturb. */
  readonly #begins = new Map<Link, TraceLine>();
  /** The requests that are being held, which enter the trace when they are forwarded. */
  readonly #unsent: Step[] = [];
  #target: (Pick<Experiment, 'point' | 'side'> & { readonly call: Call }) | undefined;
  #held: Link | undefined;

  constructor(key: number, tracer: Tracer) {
    this.key = key;
    this.#tracer = tracer;
  }

  get heldCall(): Call | undefined {
    return this.#held && this.#target?.call;
  }

  /** Whether the step has been reached, and the reply has arrived if that is what is held. */
  get isHolding(): boolean {
    return (
      this.#held !== undefined &&
      (this.#target?.side === 'request' || this.reached?.unanswered === 0)
    );
  }

  holdAt(call: Call, { point, side }: Experiment): void {
    const followsReply = side === 'transaction' || side === 'between';
    this.#target = { call, point, side: followsReply ? 'reply' : side };
  }

  /** Forwards what is being held. No further step is held afterwards. */
  release(): void {
    for (const step of this.#unsent.splice(0)) this.#trace(step);
    this.#held?.requests.release();
    this.#held?.replies.release();
    this.#held = this.#target = undefined;
  }

  /** Discards what is being held, or the rest of a partial reply, and ends its connection. */
  discard(): void {
    if (this.#target?.side === 'partial') this.#held?.truncate();
    else this.#held?.break();
    this.#unsent.length = 0;
    this.#held = this.#target = undefined;
  }

  /** Returns whether the message belongs to one of the calls. */
  claim(message: Message): boolean {
    const { step, side, timeMs } = message;
    if (this.isSuspended) return false;
    if (step.request.kind === 'begin') {
      this.#begins.set(step.link, this.#tracer.createLine(step));
      return false;
    }
    const call = this.#owners.get(step) ?? this.#findOwner(message);
    if (call === undefined) return false;
    if (!this.#owners.has(step)) this.#add(call, message);
    if (side === 'reply' && step.link.inTransaction) this.#transactions.set(step.link, call);
    else if (side === 'reply') this.#transactions.delete(step.link);
    call.activeMs = timeMs;
    this.onChange();
    return true;
  }

  #findOwner(message: Message): Call | undefined {
    const { link } = message.step;
    if (link.inTransaction && this.#transactions.has(link)) return this.#transactions.get(link);
    const call = findCaller(this, message);
    return call === undefined || this.#forgetIfPeriodic(message) ? undefined : call;
  }

  /** Returns whether the step is periodic, and if so removes its earlier occurrences from their call. */
  #forgetIfPeriodic(message: Message): boolean {
    const { renewals } = this.#tracer;
    const shapes = message.step.requests.map(({ shape }) => shape);
    const isRenewal = shapes.every((shape) => renewals.has(shape));
    if (isRenewal && this.calls.some(({ outcome }) => outcome)) return true;
    const repetitions = listRepetitions(this, message);
    if (repetitions.length === 0) return false;
    // After a disturbance, the step may instead be part of a retry.
    if (this.reached !== undefined) return !isNamed(this, message);
    if (isNamed(this, message)) for (const shape of shapes) renewals.add(shape);
    this.#tracer.addBackground(message.step);
    for (const call of this.calls)
      call.steps = call.steps.filter((each) => !repetitions.includes(each));
    return true;
  }

  #add(call: Call, { step, side, signature, timeMs }: Message): void {
    const { link } = step;
    const point = namePoint(call, step, signature);
    call.steps.push({
      step,
      signature,
      point,
      commit: this.#tracer.shapes.nameCommit(step),
      gapMs: timeMs - call.activeMs,
      timeMs,
      isPolled: side === 'reply',
      isLate: call.outcome !== undefined,
    });
    this.#owners.set(step, call);
    const begin = link.inTransaction && this.#begins.get(link);
    if (begin) this.#tracer.getTrace(this.key).push({ ...begin, call: call.letter });
    this.#begins.delete(link);
    const target = this.#target;
    const canHold = side === 'request' || target?.side === 'reply';
    if (target?.call === call && target.point === point && canHold) {
      this.reached = step;
      this.#held = link;
      if (target.side === 'partial') link.holdForTruncation();
      else link[target.side === 'request' ? 'requests' : 'replies'].hold();
    }
    if (link.requests.isHeld) this.#unsent.push(step);
    else this.#trace(step);
  }

  #trace(step: Step): void {
    const { letter } = this.#owners.get(step) as Call;
    this.#tracer.getTrace(this.key).push({ ...this.#tracer.createLine(step), call: letter });
  }
}

/** Read-only commits are numbered separately, because those of background work would shift the numbers of the call's own. */
function namePoint(call: Call, step: Step, signature: string): string {
  const prefix = `${signature}${isReadOnlyCommit(call, step) ? ' (read-only)' : ''} #`;
  return `${prefix}${call.steps.filter(({ point }) => point.startsWith(prefix)).length + 1}`;
}

/** The step's own `isDurable` is unknown until its reply, which is too late to hold it. */
function isReadOnlyCommit({ steps }: Call, commit: Step): boolean {
  if (commit.request.kind !== 'commit') return false;
  const earlier = steps.map(({ step }) => step).filter(({ link }) => link === commit.link);
  const end = earlier.findLastIndex(
    ({ isDurable, request }) => isDurable || request.kind === 'rollback',
  );
  const requests = [...earlier.slice(end + 1), commit].flatMap((step) => step.requests);
  return !requests.some(({ kind }) => kind === 'write');
}
