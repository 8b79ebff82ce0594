/** Runs the code of a small application against the real tracer, in virtual time and without sockets. */
import { setImmediate } from 'node:timers/promises';
import { PendingObservations } from '../test-file/pending-observations.ts';
import type { Clock } from './clock.ts';
import type { Link, Step } from './relay/link.ts';
import type { Services } from './services.ts';
import { Tracer } from './tracer.ts';
import type { Request } from './wire/decoder.ts';

const KINDS: Record<string, Request['kind']> = { BEGIN: 'begin', COMMIT: 'commit', GET: 'read' };

class Direction {
  isHeld = false;
  readonly hold = () => void (this.isHeld = true);
  readonly release = () => void (this.isHeld = false);
}

export class Simulation implements Clock {
  readonly tracer = new Tracer({
    prefix: 'key',
    clock: this,
    isWorker: (service) => service === 'worker',
    isUndisturbed: () => !this.#isDisturbed,
    mayBeObserved: (keys) => this.observations.mayExplain(keys),
  });
  readonly observations = new PendingObservations();
  /** The services that have been killed, and the faults whose recovery has been checked. */
  readonly kills: string[] = [];
  readonly recoveries: string[] = [];
  startupMs = 100;
  isStopped = false;
  isServing = () => true;
  readonly services = {
    restartMs: 0,
    exits: 0,
    revive: async () => {},
    conclude: async () => {},
    race: (work) => work(),
    disturb: (work) => {
      this.#isDisturbed = true;
      return work().finally(() => (this.#isDisturbed = false));
    },
    confirmRecovery: async (fault) => {
      this.recoveries.push(fault);
      this.isStopped ||= !this.isServing();
      return !this.isStopped;
    },
    restart: async (service, whileDown) => {
      this.kills.push(service);
      whileDown();
      await this.sleep(this.startupMs);
      this.services.restartMs += this.startupMs;
      return true;
    },
  } satisfies Pick<Services, keyof Services> as unknown as Services;
  readonly #timers: { atMs: number; resolve(): void }[] = [];
  readonly #closedByServer = new Set<Link>();
  #nowMs = 0;
  #isDisturbed = false;

  constructor() {
    this.tracer.phase = 'running';
    this.tracer.nowNs = () => this.#nowMs * 1e6;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#timers.push({ atMs: this.#nowMs + ms, resolve }));
  }

  /** Advances the time as synchronous work does. */
  block(ms: number): void {
    this.#nowMs += ms;
  }

  /** Advances the time until the work is done. */
  async run<T>(work: Promise<T>): Promise<T> {
    const done = work.then(() => true);
    while (!(await Promise.race([done, setImmediate(false)]))) {
      const timer = this.#timers.sort((a, b) => a.atMs - b.atMs).shift();
      if (timer === undefined || timer.atMs > 600_000) throw new Error('the work never ends');
      this.#nowMs = Math.max(this.#nowMs, timer.atMs);
      timer.resolve();
    }
    return work;
  }

  createLink(from: string, to = 'db', isEstablished = true): Link {
    const link = {
      route: { from, to },
      isEstablished,
      inTransaction: false,
      requests: new Direction(),
      replies: new Direction(),
      break: () => this.tracer.onClose(link),
      closeServer: () => this.#closedByServer.add(link),
      holdForTruncation: () => link.replies.hold(),
      truncate: () => link.break(),
    } as unknown as Link;
    this.tracer.links.add(link);
    return link;
  }

  /** Sends a request whose first word is its shape. `apply` is its effect on the server. This rejects after a reset. */
  async send(link: Link, text: string, apply: () => string | undefined = () => 'OK') {
    const [shape = ''] = text.split(' ');
    const request = { text, shape, kind: KINDS[shape] ?? 'write' };
    const step: Step = {
      link,
      request,
      requests: [request],
      replies: [],
      unanswered: 1,
      isDurable: false,
    };
    this.tracer.onRequest(step, Buffer.alloc(0));
    await this.#transmit(link, 'requests');
    const reply = apply();
    link.inTransaction = shape === 'BEGIN' || (link.inTransaction && shape !== 'COMMIT');
    const conflict = reply === 'deadlock' && { isConflict: true as const };
    const opaque = reply === '9 bytes' && { isUndelimited: true };
    step.replies.push({
      text: reply ?? 'nil',
      isEmpty: reply === undefined,
      ...conflict,
      ...opaque,
    });
    step.unanswered = 0;
    step.isDurable = request.kind !== 'read' && !link.inTransaction;
    this.tracer.onReply(step, Buffer.from(reply ?? ''));
    await this.#transmit(link, 'replies');
    if (this.#closedByServer.has(link)) link.break();
    return reply;
  }

  /** Sends requests in turn on a connection of their own. */
  async sendAll(from: string, ...texts: string[]): Promise<void> {
    const link = this.createLink(from);
    for (const text of texts) await this.send(link, text);
    this.tracer.onClose(link);
  }

  async #transmit(link: Link, direction: 'requests' | 'replies'): Promise<void> {
    do {
      await this.sleep(2);
      if (!this.tracer.links.has(link)) throw new Error('ECONNRESET');
    } while (link[direction].isHeld);
  }
}
