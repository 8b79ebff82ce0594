/** Receives the steps of all relayed connections, and files each under the schedule or the keys that it belongs to. */
import { getOrCreate } from '../../base/get-or-create.ts';
import { redact } from '../../base/secrets.ts';
import type { StepText, TraceLine } from '../../checkers/steps/step-events.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Link, LinkListener, Route, Step } from './relay/link.ts';

/** A request or a reply, with the evidence for whose it is. */
export interface Sighting {
  readonly step: Step;
  readonly side: 'request' | 'reply';
  /** The same for the corresponding steps of all calls, whichever instance takes them. */
  readonly signature: string;
  readonly content: string;
  /** A key of the preflight is NaN. */
  readonly keys: readonly number[];
  /** Whether the application also takes such steps while no call is in flight. */
  readonly isBackground: boolean;
}

export interface TracerOptions {
  /** The start of every key of the run. */
  readonly prefix: string;
  /** Returns the name that all instances of a service share. */
  nameGroup(service: string): string;
  isWorker(service: string): boolean;
}

const MAX_SCANNED_BYTES = 65_536;
const MAX_TEXT_LENGTH = 1000;
const MAX_LINES_PER_KEY = 200;
const MAX_KEYS = 5000;
/** A reply that lists more keys than this says nothing about any one of them. */
const MAX_KEYS_PER_STEP = 8;

export class Tracer implements LinkListener {
  readonly links = new Set<Link>();
  /** The dependencies that a service has connected to with TLS. */
  readonly encrypted = new Set<string>();
  /** The shapes of the requests that keep recurring for a key after its call has returned, such as a lease's renewal. */
  readonly renewals = new Set<string>();
  /** The steps before the first action are background work. */
  phase: 'starting' | 'idle' | 'running' = 'starting';
  /** Returns whether a schedule takes the step, which it may then hold. */
  claim: ((sighting: Sighting) => boolean) | undefined;
  nowNs: () => number = () => 0;
  readonly #options: TracerOptions;
  readonly #mention: RegExp;
  readonly #background = new Set<string>();
  readonly #traces = new Map<number, TraceLine[]>();
  readonly #texts = new WeakMap<Step, StepText>();
  /** The keys that each open transaction has mentioned. */
  readonly #transactions = new WeakMap<Link, readonly number[]>();
  readonly #inFlight = new Map<number, number>();

  constructor(options: TracerOptions) {
    this.#options = options;
    this.#mention = new RegExp(`${options.prefix.replaceAll(/\W/g, '\\W')}-(p?\\d+)`, 'g');
  }

  getTrace(key: number): TraceLine[] {
    const [oldest] = this.#traces.keys();
    if (this.#traces.size > MAX_KEYS && oldest !== undefined) this.#traces.delete(oldest);
    return getOrCreate(this.#traces, key, () => []);
  }

  /** Returns the same object for a step each time, which gets the reply when that arrives. */
  describe(step: Step): StepText {
    const { text, shape, kind } = step.request;
    const described = this.#texts.get(step) ?? {
      to: step.link.route.to,
      text: limit(text),
      shape: limit(shape),
      ...(kind !== 'read' && { isWrite: true as const }),
    };
    this.#texts.set(step, described);
    const replies = step.replies.map((reply) => reply.text).filter(Boolean);
    if (step.unanswered === 0) described.reply ??= limit(replies.join('; '));
    return described;
  }

  /** Notes that the application also takes this step while no call is in flight. */
  addBackground(step: Step): void {
    this.#classify(step, true);
  }

  listLinks(matches: (route: Route) => boolean): Link[] {
    return [...this.links].filter(({ route }) => matches(route));
  }

  listEncrypted(): string[] {
    const open = [...this.links].flatMap(({ isEncrypted, route }) => (isEncrypted ? route.to : []));
    return [...new Set([...this.encrypted, ...open])];
  }

  takeOperation({ key, type }: HistoryEvent): void {
    const calls = (this.#inFlight.get(key as number) ?? 0) + (type === 'invoke' ? 1 : -1);
    if (calls > 0) this.#inFlight.set(key as number, calls);
    else this.#inFlight.delete(key as number);
  }

  onRequest(step: Step, chunk: Buffer): void {
    this.#take(step, 'request', chunk);
  }

  onReply(step: Step, chunk: Buffer): void {
    if (this.#texts.has(step)) this.describe(step);
    this.#take(step, 'reply', chunk);
  }

  onClose(link: Link): void {
    if (link.isEncrypted) this.encrypted.add(link.route.to);
    this.links.delete(link);
  }

  #take(step: Step, side: Sighting['side'], chunk: Buffer): void {
    const { link, request } = step;
    const content =
      chunk.toString('latin1', 0, MAX_SCANNED_BYTES) + (side === 'request' ? request.text : '');
    const mentions = Array.from(content.matchAll(this.#mention), ([, key]) => Number(key));
    const keys = [...new Set(mentions)];
    const { signature, isBackground } = this.#classify(step);
    if (this.claim?.({ step, side, signature, content, keys, isBackground }) === true) return;
    const earlier = link.inTransaction ? (this.#transactions.get(link) ?? []) : [];
    const all = keys.length > MAX_KEYS_PER_STEP ? earlier : [...new Set([...earlier, ...keys])];
    if (side === 'request' || all.length > 0)
      this.#transactions.set(link, all.slice(-MAX_KEYS_PER_STEP));
    if (!this.#texts.has(step))
      for (const key of all.filter(Number.isInteger)) this.#record(step, key);
  }

  /** A client may send a heartbeat together with a call's request, which must not change that request's signature. */
  #classify(
    { link: { route }, requests }: Step,
    isIdle = this.phase === 'idle',
  ): Pick<Sighting, 'signature' | 'isBackground'> {
    const { nameGroup, isWorker } = this.#options;
    const start = `${nameGroup(route.from)} → ${nameGroup(route.to)} `;
    const shapes = requests
      .filter(({ kind }) => kind !== 'control')
      .map(({ shape }) => limit(shape));
    // A worker's blocking poll may outlast the idle time, whereas a server's start-up may resemble its calls.
    if (isIdle || (this.phase === 'starting' && isWorker(route.from)))
      for (const shape of shapes) this.#background.add(start + shape);
    const own = shapes.filter((shape) => !this.#background.has(start + shape));
    return {
      signature: start + limit((own.length > 0 ? own : shapes).join('; ')),
      isBackground: own.length === 0,
    };
  }

  #record(step: Step, key: number): void {
    // A read of a key on which no call is in flight is usually part of an observation.
    if (step.request.kind === 'read' && !this.#inFlight.has(key)) return;
    const lines = this.getTrace(key);
    if (lines.length >= MAX_LINES_PER_KEY) return;
    lines.push({
      type: 'step',
      service: step.link.route.from,
      timeNs: this.nowNs(),
      step: this.describe(step),
    });
  }
}

/** A secret would not be recognized once it has been cut. */
function limit(text: string): string {
  return redact(text).slice(0, MAX_TEXT_LENGTH);
}
