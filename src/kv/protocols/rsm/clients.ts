/**
 * Clients of a node whose protocol orders updates in a log. An update goes to whoever leads, and is answered once it
 * is carried out here; a read is answered from the own state, once that is as far as the leader says. What nobody
 * answers is asked again, until its deadline.
 */
import { latin1Bytes } from '../../../base/encodings.ts';
import type { Command, NodeId, Result } from '../../../base/operation.ts';
import type { Config, Effects, Input } from '../machine.ts';
import { failure } from '../results.ts';
import type { Forward, Read, ReadAt } from './client-messages.ts';
import { type Store, type Write, answerOf } from './store.ts';

/** The timer that asks again, and looks at deadlines. */
export const TICK = 'tick';

/** A request of a client of this node. */
interface Request {
  readonly id: number;
  readonly command: Command;
  readonly deadlineUs: number;
  /** When it last left for a leader, µs; null: it never did. */
  sentUs: number | null;
}

/** Reads that the leader is asked about together. */
interface Batch {
  readonly id: number;
  readonly reads: readonly Request[];
  sentUs: number;
  /** They may be answered once everything up to here is carried out; null: nobody has said. */
  index: number | null;
}

export interface Clients {
  /** Updates, by the number that they have in the log; `made`: the last of these. */
  writes: Map<number, Request>;
  made: number;
  /** Reads that nobody was asked about yet, and those that somebody was. */
  reads: Request[];
  batch: Batch | null;
  batches: number;
  /** The node holds all that earlier lives told their clients. */
  ready: boolean;
  /** The timer is armed. */
  ticking: boolean;
}

/** The step that runs: its time, and where its effects go. */
export interface Turn {
  nowUs: number;
  // The messages of the protocol are those of this folder and others.
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  out: Effects<any, any>;
}

/** What a node of such a protocol has. The turn is in it so that the rules read as rules; it is not saved. */
export interface Serving extends Turn {
  readonly config: Config<{ readonly retransmitUs: number }>;
  readonly incarnation: number;
  /** Who leads, as far as it knows. */
  readonly leader: NodeId | null;
  /** All up to here is committed, and carried out. */
  readonly commit: number;
  store: Store;
  readonly clients: Clients;
}

/** Reads of one life that are asked about together. */
export type Question = Omit<Read, 'kind'>;

/** What the protocol does where the node itself leads. */
export interface Leadership<S> {
  /** Into the log; `again`: some may be there. False: it takes nothing now. */
  take(s: S, writes: readonly Write[], again: boolean): boolean;
  /** Says by `tell` how far the state must be. */
  confirm(s: S, to: NodeId, question: Question): void;
  /** Finds that out from others than the leader. False: the leader is to be asked. Absent: it always is. */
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

/** Something waits: somebody has to look whether it is answered. */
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
    // Before the first answer of a leader this node may hold less than it once told clients.
    if (s.config.mode === 'local' && s.clients.ready) return answerRead(s, request);
    s.clients.reads.push(request);
    if (s.clients.batch === null) this.#askAboutReads(s);
  }

  /** To the leader; `again`: it may have them already. */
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

  /** About the reads that it was asked about before, or all that wait. */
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

  /** What others ask and answer. */
  receive(s: S, from: NodeId, m: Forward | Read | ReadAt): void {
    if (m.kind === 'READAT') onReadAt(s, m);
    else if (s.leader !== s.config.self) return;
    else if (m.kind === 'FORWARD') this.#leadership.take(s, m.writes, m.again);
    else this.#leadership.confirm(s, from, m);
  }

  /** Somebody leads now: whatever waits goes there. */
  onLeader(s: S): void {
    this.#forward(s, [...s.clients.writes.keys()], true);
    this.#askAboutReads(s);
  }

  /** The state is far enough for reads that wait. To be called after every step. */
  answerReads(s: S): void {
    const { clients } = s;
    while (clients.batch !== null && s.commit >= (clients.batch.index ?? Infinity)) {
      const { reads } = clients.batch;
      Object.assign(clients, { batch: null, ready: true });
      for (const one of reads) answerRead(s, one);
      this.#askAboutReads(s);
    }
  }

  /** Time passed. `busy`: the timer is wanted for something else too. */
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
  // A question of somebody's own comes as the name of a key. A majority has on disk whatever the state says.
  const result: Result =
    machine === undefined
      ? { type: 'value', value: store.values.get(command.key) ?? null }
      : answerOf(() => machine.query(latin1Bytes(command.key)));
  out.reply(id, result, 0);
}

/** An update is carried out: its client waited for this. */
export function answer({ clients, out }: Serving, write: number, result: Result): void {
  const request = clients.writes.get(write);
  if (request === undefined) return;
  clients.writes.delete(write);
  // A majority has it on disk: nothing to wait for.
  out.reply(request.id, result, 0);
}

/** Reads that this node asked about may be answered once everything up to `index` is carried out. */
function onReadAt(s: Serving, { life, id, index }: Question & { readonly index: number }): void {
  const { batch } = s.clients;
  if (life === s.incarnation && id === batch?.id) batch.index = index;
}

/** The answer of a leader to a question about reads. */
export function tell(s: Serving, to: NodeId, { life, id }: Question, index: number): void {
  if (to === s.config.self) onReadAt(s, { life, id, index });
  else s.out.send(to, { kind: 'READAT', life, id, index }, 0);
}

/** Nobody waits for this request any more. */
export function leave(clients: Clients, id: number): void {
  for (const [number, one] of clients.writes) if (one.id === id) clients.writes.delete(number);
  const isOther = (one: Request): boolean => one.id !== id;
  clients.reads = clients.reads.filter(isOther);
  const { batch } = clients;
  if (batch !== null) clients.batch = { ...batch, reads: batch.reads.filter(isOther) };
}
