/** Watches the messages for the first one that trips a trigger, holds it, and then watches for the same request to succeed. */
import type { TraceLine, Trigger } from '../../../checkers/steps/step-events.ts';
import { describeFault } from '../fault-text.ts';
import { beginsStep, type Message } from '../message.ts';
import type { Step } from '../relay/link.ts';
import type { Tracer } from '../tracer.ts';
import type { Firing } from './firings.ts';

export interface ArmedTrigger {
  readonly trigger: Trigger;
  /** It ignores the messages before this time, which lets a rarer request come first. */
  readonly fromMs: number;
  /** If this is set, it ignores the other instances. */
  readonly service?: string | undefined;
}

export interface Trip extends Omit<Firing, 'inFlight' | 'unsettled'> {
  readonly step: Step;
}

/** The number of steps that are shown on each side of the fault. */
const CONTEXT_STEPS = 3;

export class ArmedTriggers {
  trip: Trip | undefined;
  /** Whether the same instance has since completed such a request. */
  hasRecurred = false;
  readonly #triggers: ReadonlyMap<string, ArmedTrigger[]>;
  readonly #tracer: Tracer;
  /** The requests since the fault. One that was already in flight does not show that a new one gets a connection. */
  #sentLater: WeakSet<Step> | undefined;
  #laterSteps = 0;

  constructor(triggers: readonly ArmedTrigger[], tracer: Tracer) {
    this.#triggers = Map.groupBy(triggers, ({ trigger }) => trigger.point);
    this.#tracer = tracer;
  }

  /** Returns whether the message is held, and so must not be traced as one that has arrived. */
  take(message: Message): boolean {
    if (this.trip !== undefined) return this.#follow(this.trip, message);
    const trigger = this.#findTrigger(message);
    if (trigger !== undefined) this.trip = this.#hold(trigger, message.step);
    return trigger !== undefined;
  }

  /** Must be called once the fault has been injected. */
  awaitRecurrence(): void {
    this.#sentLater = new WeakSet();
  }

  #findTrigger(message: Message): Trigger | undefined {
    if (this.#tracer.isOutsideHistory(message.step)) return undefined;
    const { shapes } = this.#tracer;
    const { from } = message.step.link.route;
    return shapes
      .listPoints(message.step)
      .flatMap((point) => this.#triggers.get(point) ?? [])
      .find(
        ({ trigger, fromMs, service = from }) =>
          message.timeMs >= fromMs && service === from && shapes.trips(trigger, message),
      )?.trigger;
  }

  #hold(trigger: Trigger, step: Step): Trip {
    const tracer = this.#tracer;
    const service = step.link.route.from;
    const mentioned = tracer.listKeys(step);
    step.link[trigger.side === 'request' ? 'requests' : 'replies'].hold();
    const recent = tracer.listRecent(service).filter((each) => each.step !== step);
    const related = recent.filter((each) => this.#isRelated(each.step, step));
    const lines = (related.length > 0 || mentioned.length > 0 ? related : recent)
      .slice(-CONTEXT_STEPS)
      .map((each): TraceLine => ({ ...tracer.createLine(each.step), timeNs: each.timeNs }));
    if (trigger.side === 'reply') lines.push(tracer.createLine(step));
    const timeNs = tracer.nowNs();
    const request = trigger.side === 'request' && { step: tracer.describe(step) };
    lines.push({ type: 'fault', service, timeNs, text: describeFault(trigger, step), ...request });
    return { trigger, step, service, timeNs, lines, mentioned };
  }

  #follow(trip: Trip, message: Message): boolean {
    const { step } = message;
    const isNew = beginsStep(message);
    const { link, unanswered } = step;
    if (link === trip.step.link) return link.requests.isHeld;
    if (link.route.from !== trip.service) return false;
    if (isNew && this.#isRelated(step, trip.step) && this.#laterSteps++ < CONTEXT_STEPS)
      trip.lines.push(this.#tracer.createLine(step));
    if (isNew) this.#sentLater?.add(step);
    this.hasRecurred ||=
      unanswered === 0 &&
      this.#sentLater?.has(step) === true &&
      this.#tracer.shapes.listPoints(step).includes(trip.trigger.point);
    return false;
  }

  /** Under load, the steps of many calls are interleaved. */
  #isRelated(step: Step, held: Step): boolean {
    const keys = this.#tracer.listKeys(held);
    if (keys.length > 0) return this.#tracer.listKeys(step).some((key) => keys.includes(key));
    return step.link === held.link || step.link.route.to !== held.link.route.to;
  }
}
