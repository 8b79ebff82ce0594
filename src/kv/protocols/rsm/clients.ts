/**
 * Client request handling for log-based protocols. An update is forwarded to the leader and completes when this node
 * applies it. A read is served from the local state once that has reached the leader's read index. Requests are
 * retransmitted until their deadline.
 */
import { latin1Bytes } from '../../../base/encodings.ts';
import type { Command, NodeId, Result } from '../../../base/operation.ts';
import type { Config, Effects, Input } from '../machine.ts';
import { failure } from '../results.ts';
import type { Forward, Read, ReadAt } from './client-messages.ts';
import { type Store, type Write, answerOf } from './store.ts';

/** The timer that drives retransmission and enforces deadlines. */
export const TICK = 'tick';

/** A pending request from one of this node's clients. */
interface Request {
  readonly id: number;
  readonly command: Command;
  readonly deadlineUs: number;
  /** The time in µs at which it was last sent to a leader, or null if it has never been sent. */
  sentUs: number | null;
}

/** A batch of reads that share one read index request. */
interface Batch {
  readonly id: number;
  readonly reads: readonly Request[];
  sentUs: number;
  /** The index that must be applied before the reads are served, or null until it is known. */
  index: number | null;
}

export interface Clients {
  /** The pending updates by sequence number. `made` is the last number assigned. */
  writes: Map<number, Request>;
  made: number;
  /** The reads that wait for the next batch, and the batch in flight. */
  reads: Request[];
  batch: Batch | null;
  batches: number;
  /** Whether the local state includes everything that earlier incarnations returned to clients. */
  ready: boolean;
  /** Whether the timer is armed. */
  ticking: boolean;
}

/** The time and the effects sink of the current step. */
export interface Turn {
  nowUs: number;
  // Each protocol adds its own messages to the shared ones, so the message type is left open.
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  out: Effects<any, any>;
}

/** The client-facing state of a log-based node. It includes the step context for convenience, which is not saved. */
export interface Serving extends Turn {
  readonly config: Config<{ readonly retransmitUs: number }>;
  readonly incarnation: number;
  /** The current leader, as far as this node knows. */
  readonly leader: NodeId | null;
  /** The index up to which entries are committed and applied. */
  readonly commit: number;
  store: Store;
  readonly clients: Clients;
}

/** Identifies a batch of reads by incarnation and batch id. */
export type Question = Omit<Read, 'kind'>;

/** The protocol-specific handling of requests on the leader. */
export interface Leadership<S> {
  /**
   * Appends updates to the log; with `isRetry`, some may be there already. Returns false if the leader cannot accept
   * them now.
   */
  take(s: S, writes: readonly Write[], again: boolean): boolean;
  /** Confirms leadership and then reports the read index through `sendReadIndex`. */
  confirm(s: S, to: NodeId, question: Question): void;
  /** Obtains the read index without the leader. Returning false, or omitting this method, falls back to the leader. */
  survey?(s: S, question: Question): boolean;
}

type Asked = Extract<Input<never, never>, { kind: 'request' }>;

export function newClients(): Clients {
  return {
    writes: new Map(),
    made: 0,
    reads: [],
    batch: null,
    batches: 0,
    ready: false,
    ticking: false,
  };
}

/** Arms the timer that monitors pending requests, unless it is armed already. */
export function watch({ clients, config, out }: Serving): void {
  if (clients.ticking) return;
  clients.ticking = true;
  out.setTimer(TICK, config.timing.retransmitUs);
}

function isIdle({ writes, reads, batch }: Clients): boolean {
  return writes.size === 0 && reads.length === 0 && batch === null;
}

export class ClientsOf<S extends Serving> {
  readonly #leadership: Leadership<S>;

  constructor(leadership: Leadership<S>) {
    this.#leadership = leadership;
  }

  request(s: S, { id, command, deadlineUs }: Asked): void {
    const { clients } = s;
    const made: Request = { id, command, deadlineUs, sentUs: null };
    watch(s);
    if (command.f === 'get') return this.#read(s, made);
    clients.writes.set(++clients.made, made);
    this.#forward(s, [clients.made], false);
  }

  #read(s: S, request: Request): void {
    // Until it first hears from a leader, a restarted node may have an older state than it has already returned to
    // clients.
    if (s.config.mode === 'local' && s.clients.ready) return answerRead(s, request);
    s.clients.reads.push(request);
    if (s.clients.batch === null) this.#askAboutReads(s);
  }

  /** Forwards updates to the leader. `isRetry` means that the leader may already have them. */
  #forward(s: S, numbers: readonly number[], again: boolean): void {
    const { clients, config, incarnation, leader } = s;
    if (leader === null || numbers.length === 0) return;
    const origin = { id: config.self, inc: incarnation };
    const first = clients.writes.size === 1 ? numbers[0] : clients.writes.keys().next().value;
    const done = (first as number) - 1;
    const requests: Request[] = [];
    const writes: Write[] = [];
    for (const id of numbers) {
      const request = clients.writes.get(id) as Request;
      requests.push(request);
      writes.push({ origin, id, done, command: request.command });
    }
    if (leader !== config.self) s.out.send(leader, { kind: 'FORWARD', again, writes }, 0);
    else if (!this.#leadership.take(s, writes, again)) return;
    for (const one of requests) one.sentUs = s.nowUs;
  }

  /** Requests the read index for the current batch, or for a new batch of all waiting reads. */
  #askAboutReads(s: S): void {
    const { clients, config, incarnation, leader } = s;
    const { survey } = this.#leadership;
    if (leader === null && survey === undefined) return;
    if (clients.batch === null && clients.reads.length === 0) return;
    if (clients.batch === null) {
      const { reads } = clients;
      clients.batch = { id: ++clients.batches, reads, sentUs: s.nowUs, index: null };
      clients.reads = [];
    }
    clients.batch.sentUs = s.nowUs;
    const question: Read = { kind: 'READ', life: incarnation, id: clients.batch.id };
    if (survey?.(s, question) === true || leader === null) return;
    if (leader === config.self) this.#leadership.confirm(s, config.self, question);
    else s.out.send(leader, question, 0);
  }

  /** Handles forwarded requests and read index responses. */
  receive(s: S, from: NodeId, m: Forward | Read | ReadAt): void {
    if (m.kind === 'READAT') onReadAt(s, m);
    else if (s.leader !== s.config.self) return;
    else if (m.kind === 'FORWARD') this.#leadership.take(s, m.writes, m.again);
    else this.#leadership.confirm(s, from, m);
  }

  /** Sends all pending requests to a new leader. */
  onLeader(s: S): void {
    this.#forward(s, [...s.clients.writes.keys()], true);
    this.#askAboutReads(s);
  }

  /** Serves the reads whose read index has been applied. It must be called after every step. */
  answerReads(s: S): void {
    const { clients } = s;
    while (clients.batch !== null && s.commit >= (clients.batch.index ?? Infinity)) {
      const { reads } = clients.batch;
      Object.assign(clients, { batch: null, ready: true });
      for (const one of reads) answerRead(s, one);
      this.#askAboutReads(s);
    }
  }

  /** Expires and retransmits pending requests. `busy` keeps the timer running for other users. */
  tick(s: S, busy: boolean): void {
    const { clients, config, nowUs, out } = s;
    const { writes } = clients;
    const open = [...writes.values(), ...clients.reads, ...(clients.batch?.reads ?? [])];
    for (const one of open.filter(({ deadlineUs }) => nowUs >= deadlineUs)) {
      leave(clients, one.id);
      const mayHappen = one.sentUs !== null;
      out.reply(one.id, mayHappen ? LATER : NEVER, 0);
    }
    const { retransmitUs } = config.timing;
    const isSilent = (sentUs: number | null): boolean =>
      sentUs === null || nowUs - sentUs >= retransmitUs;
    const silent = [...writes].filter(([, { sentUs }]) => isSilent(sentUs));
    const numbers = silent.map(([number]) => number);
    this.#forward(s, numbers, true);
    if (clients.batch === null || isSilent(clients.batch.sentUs)) this.#askAboutReads(s);
    clients.ticking = busy || !isIdle(clients);
    if (!clients.ticking) return;
    const nextUs = Math.min(...open.map(({ deadlineUs }) => deadlineUs).filter((us) => us > nowUs));
    out.setTimer(TICK, Math.max(1, Math.min(retransmitUs, nextUs - nowUs)));
  }
}

const LATER = failure('UNKNOWN', 'it was not carried out in time, and may be later');
const NEVER = failure('EXPIRED', 'no leader answered in time');

function answerRead({ store, config, out }: Serving, { id, command }: Request): void {
  const { machine } = config;
  // A custom state machine's query is passed as the key. The applied state is durable on a majority, so nothing is
  // deferred.
  const result: Result =
    machine === undefined
      ? { type: 'value', value: store.values.get(command.key) ?? null }
      : answerOf(() => machine.query(latin1Bytes(command.key)));
  out.reply(id, result, 0);
}

/** Responds to the client of an update that has been applied. */
export function answer({ clients, out }: Serving, write: number, result: Result): void {
  const request = clients.writes.get(write);
  if (request === undefined) return;
  clients.writes.delete(write);
  // The update is durable on a majority, so the response need not wait for the local disk.
  out.reply(request.id, result, 0);
}

/** Records the read index of this node's current batch. */
function onReadAt(s: Serving, { life, id, index }: Question & { readonly index: number }): void {
  const { batch } = s.clients;
  if (life === s.incarnation && id === batch?.id) batch.index = index;
}

/** Sends the leader's response to a read index request. */
export function tell(s: Serving, to: NodeId, { life, id }: Question, index: number): void {
  if (to === s.config.self) onReadAt(s, { life, id, index });
  else s.out.send(to, { kind: 'READAT', life, id, index }, 0);
}

/** Forgets a request that has expired or whose client has disconnected. */
export function leave(clients: Clients, id: number): void {
  for (const [number, one] of clients.writes) if (one.id === id) clients.writes.delete(number);
  const isOther = (one: Request): boolean => one.id !== id;
  clients.reads = clients.reads.filter(isOther);
  const { batch } = clients;
  if (batch !== null) clients.batch = { ...batch, reads: batch.reads.filter(isOther) };
}
