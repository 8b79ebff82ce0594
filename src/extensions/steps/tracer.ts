/** Receives the steps of all relayed connections, and files each under the experiment or the keys that it belongs to. */
import { hideOpaqueValues } from '../../base/opaque-values.ts';
import { redact } from '../../base/secrets.ts';
import type { StepText, TraceLine } from '../../checkers/steps/step-events.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Link, LinkListener, Route, Step } from './relay/link.ts';
import { OwnerLookups } from './relay/owner-lookups.ts';
import type { Clock } from './clock.ts';
import { beginsStep, limitText, type Message, nameShape } from './message.ts';
import { ShapeCensus } from './triggers/shape-census.ts';

/** Returns whether it takes the message, which it may then hold, and must trace itself. */
export type Claimant = (message: Message) => boolean;

interface SentStep {
  readonly step: Step;
  readonly timeNs: number;
}

export interface TracerOptions {
  /** The start of every key of the run. */
  readonly prefix: string;
  readonly clock: Clock;
  /** Returns whether a service runs as usual, as opposed to starting or reacting to a fault. */
  isUndisturbed(service: string): boolean;
  isWorker(service: string): boolean;
  /** Returns whether an observation may have caused a step that names these keys of the history. */
  mayBeObserved(keys: readonly number[]): boolean;
}

const MAX_SCANNED_BYTES = 65_536;
const MAX_LINES_PER_KEY = 200;
const MAX_RECENT_STEPS = 50;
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
  readonly shapes = new ShapeCensus();
  readonly owners: OwnerLookups;
  nowNs: () => number = () => 0;
  readonly #options: TracerOptions;
  readonly #mention: RegExp;
  /** It captures a whole key, so that `split` yields the keys at the odd positions. */
  readonly #keyName: RegExp;
  readonly #background = new Set<string>();
  readonly #traces = new Map<number, TraceLine[]>();
  readonly #texts = new WeakMap<Step, StepText>();
  /** The keys that each open transaction has mentioned. */
  readonly #transactions = new WeakMap<Link, readonly number[]>();
  readonly #recorded = new WeakSet<Step>();
  readonly #keys = new WeakMap<Step, readonly number[]>();
  readonly #inFlight = new Map<number, number>();
  readonly #recent = new Map<string, SentStep[]>();
  #claimant: Claimant | undefined;

  constructor(options: TracerOptions) {
    this.#options = options;
    this.owners = new OwnerLookups(options.clock);
    const prefix = options.prefix.replaceAll(/\W/g, '\\W');
    this.#mention = new RegExp(`${prefix}-(p?\\d+)`, 'g');
    this.#keyName = new RegExp(`(${prefix}-p?\\d+)`);
  }

  get isPassive(): boolean {
    return this.#claimant === undefined;
  }

  get keysInFlight(): number[] {
    return [...this.#inFlight.keys()];
  }

  /** Offers every message to an experiment or a trigger first, until the returned function is called. */
  attach(claimant: Claimant): () => void {
    this.#claimant = claimant;
    return () => (this.#claimant = undefined);
  }

  /** Returns the keys of the history that a step or its transaction has mentioned. */
  listKeys(step: Step): readonly number[] {
    return this.#keys.get(step)?.filter(Number.isInteger) ?? [];
  }

  /** Returns whether a step concerns only keys that no assertion sees, such as those of a recovery probe. */
  isOutsideHistory(step: Step): boolean {
    const keys = this.#keys.get(step) ?? [];
    return keys.length > 0 && keys.every(Number.isNaN);
  }

  /** Returns the latest steps of an instance, whichever key they concern. */
  listRecent(service: string): SentStep[] {
    return this.#recent.getOrInsertComputed(service, () => []);
  }

  createLine(step: Step): TraceLine {
    return {
      type: 'step',
      service: step.link.route.from,
      timeNs: this.nowNs(),
      step: this.describe(step),
    };
  }

  getTrace(key: number): TraceLine[] {
    const [oldest] = this.#traces.keys();
    if (this.#traces.size > MAX_KEYS && oldest !== undefined) this.#traces.delete(oldest);
    return this.#traces.getOrInsertComputed(key, () => []);
  }

  /** Returns the same object for a step each time, which gets the reply when that arrives. */
  describe(step: Step): StepText {
    const { text, shape, kind } = step.request;
    const described = this.#texts.get(step) ?? {
      to: step.link.route.to,
      text: this.#format(text, shape),
      shape: limitText(shape),
      ...(kind !== 'read' && kind !== 'begin' && { isWrite: true as const }),
      ...(step.isPushed === true && { isPushed: true as const }),
    };
    this.#texts.set(step, described);
    const replies = step.replies.map((reply) => reply.text).filter(Boolean);
    if (step.unanswered === 0) described.reply ??= this.#format(replies.join('; '), shape);
    return described;
  }

  /** Notes that the application also takes this step while no call is in flight. */
  addBackground(step: Step): void {
    this.#classify(step, true);
  }

  listLinks(matches: (route: Route) => boolean): Link[] {
    for (const link of this.links) this.owners.identify(link);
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
    this.owners.close(link);
  }

  /** Only the displayed text hides values. Shapes must not change, because stored experiments name their steps by them. */
  #format(text: string, shape: string): string {
    const pieces = redact(text).split(this.#keyName);
    return limitText(
      pieces.map((piece, i) => (i % 2 === 1 ? piece : hideOpaqueValues(piece, shape))).join(''),
    );
  }

  #take(step: Step, side: Message['side'], chunk: Buffer): void {
    const { link, request } = step;
    if (!this.isPassive || this.phase !== 'running') this.owners.identify(link);
    if (!this.owners.isKnown(link)) return;
    const content =
      chunk.toString('latin1', 0, MAX_SCANNED_BYTES) + (side === 'request' ? request.text : '');
    const mentions = Array.from(content.matchAll(this.#mention), ([, key]) => Number(key));
    const keys = [...new Set(mentions)];
    const { clock, isUndisturbed } = this.#options;
    const message = { step, side, content, keys, timeMs: clock.nowMs(), ...this.#classify(step) };
    this.#followKeys(message);
    this.shapes.take(message, isUndisturbed(link.route.from), this.#mayBeObserved(step));
    if (this.#claimant?.(message) === true) return void this.#recorded.add(step);
    const recent = this.listRecent(link.route.from);
    if (beginsStep(message)) recent.push({ step, timeNs: this.nowNs() });
    if (recent.length > MAX_RECENT_STEPS) recent.shift();
    if (this.#recorded.has(step)) return;
    for (const key of this.listKeys(step)) this.#record(step, key);
  }

  #followKeys({ step, keys }: Message): void {
    const { link } = step;
    const inherited = link.inTransaction ? (this.#transactions.get(link) ?? []) : [];
    const own = keys.length > MAX_KEYS_PER_STEP ? [] : keys;
    const all = [...new Set([...inherited, ...(this.#keys.get(step) ?? []), ...own])];
    this.#keys.set(step, all);
    this.#transactions.set(link, all.slice(-MAX_KEYS_PER_STEP));
  }

  /** Slow observations overlap all of a worker's requests, so those need more evidence than their time. */
  #mayBeObserved(step: Step): boolean {
    const { isWorker, mayBeObserved } = this.#options;
    const keys = this.listKeys(step);
    return (keys.length > 0 || !isWorker(step.link.route.from)) && mayBeObserved(keys);
  }

  /** A client may send a heartbeat together with a call's request, which must not change that request's signature. */
  #classify(
    step: Step,
    isIdle = this.phase === 'idle',
  ): Pick<Message, 'signature' | 'isBackground'> {
    const shapes = step.requests
      .filter(({ kind }) => kind !== 'control' && kind !== 'begin')
      .map(({ shape }) => shape);
    // A worker's blocking poll may outlast the idle time, whereas a server's start-up may resemble its calls.
    if (isIdle || (this.phase === 'starting' && this.#options.isWorker(step.link.route.from)))
      for (const shape of shapes) this.#background.add(nameShape(step, shape));
    const own = shapes.filter((shape) => !this.#background.has(nameShape(step, shape)));
    return {
      signature: nameShape(step, (own.length > 0 ? own : shapes).join('; ')),
      isBackground: own.length === 0,
    };
  }

  #record(step: Step, key: number): void {
    // A read of a key on which no call is in flight is usually part of an observation.
    if (step.request.kind === 'read' && !this.#inFlight.has(key)) return;
    const lines = this.getTrace(key);
    this.#recorded.add(step);
    if (lines.length < MAX_LINES_PER_KEY) lines.push(this.createLine(step));
  }
}
