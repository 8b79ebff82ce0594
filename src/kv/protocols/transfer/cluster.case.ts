/** A durable cluster of one data path, whose views the test installs. Its disks sync at once. */
import { Writer } from '../../../base/bytes.ts';
import type { Command, NodeId, NodeRef, Result } from '../../../base/operation.ts';
import type { DataPath } from '../in-view.ts';
import { type Config, type Effects, type Input, NO_EFFECTS } from '../machine.ts';
import { type View, firstView, includesRef, isMember } from '../membership.ts';
import { nextView } from '../next-view.ts';
import { type Protocol, scaledTiming } from '../protocol.ts';

export interface Flight {
  readonly from: NodeRef;
  readonly to: NodeId;
  readonly message: { readonly kind: string };
}

export class Cluster {
  view = firstView([0, 1, 2]);
  flights: Flight[] = [];
  readonly logs: unknown[][] = [[], [], []];
  readonly events: string[][] = [[], [], []];
  /** The size of the transfer's messages in both directions. */
  transferBytes = 0;
  readonly #protocol: Protocol;
  readonly #options: Config['options'];
  readonly #states: ({ core: DataPath } | undefined)[] = [];
  readonly #incarnations = [0, 0, 0];
  readonly #lsns = [0, 0, 0];
  readonly #results: Result[] = [];
  #requests = 0;

  constructor({ dataPath }: Protocol, options: Config['options'] = {}) {
    this.#protocol = dataPath!;
    this.#options = { durable: true, ...options };
    for (const id of [0, 1, 2]) this.start(id);
  }

  core(id: NodeId): DataPath {
    return this.#states[id]!.core;
  }

  start(id: NodeId): NodeRef {
    const config: Config = {
      self: id,
      members: [0, 1, 2],
      timing: scaledTiming(this.#protocol),
      options: this.#options,
      bugs: new Set(),
      seed: undefined,
    };
    const boot = { incarnation: ++this.#incarnations[id]!, records: [...this.logs[id]!] };
    this.#states[id] = this.#protocol.machine.init(config, boot, 0, this.#effects(id));
    this.step(id, { kind: 'durable', lsn: this.#lsns[id]! });
    return this.core(id).self;
  }

  stop(...ids: NodeId[]): void {
    for (const id of ids) this.#states[id] = undefined;
    this.flights = this.flights.filter(
      ({ to, from }) => !ids.includes(to) && !ids.includes(from.id),
    );
  }

  /** Installs the next view at its running members. */
  change(full: readonly NodeId[], shadow: readonly NodeId[] = []): void {
    const refs = (ids: readonly NodeId[]) => ids.map((id) => this.core(id).self);
    this.install(nextView(this.view, refs(full), refs(shadow)));
  }

  install(view: View): void {
    this.view = view;
    for (const { core } of this.#states.filter((state) => state !== undefined)) {
      if (!isMember(view, core.self)) continue;
      this.step(core.self.id, { kind: 'admin', id: 0, command: { f: 'view', view } });
      const untilUs = includesRef(view.full, core.self) ? Infinity : 0;
      this.step(core.self.id, { kind: 'admin', id: 0, command: { f: 'lease', untilUs } });
    }
  }

  /** Returns a function that returns the result, once there is one. */
  request(id: NodeId, command: Command): () => Result | undefined {
    const request = ++this.#requests;
    this.step(id, { kind: 'request', id: request, command, deadlineUs: 1e12 });
    return () => this.#results[request];
  }

  /** Writes a value, or deletes the key, and delivers all messages. */
  write(id: NodeId, key: string, value: string | null): Result | undefined {
    const result = this.request(id, toWrite(key, value));
    this.deliver();
    return result();
  }

  /** Delivers the selected messages, and those that they cause. */
  deliver(selects: (flight: Flight) => boolean = () => true, limit = 1e6): void {
    for (let count = 0; count < limit; count++) {
      const at = this.flights.findIndex(selects);
      if (at < 0) return;
      const [{ from, to, message }] = this.flights.splice(at, 1) as [Flight];
      this.step(to, { kind: 'message', from, message });
    }
  }

  step(id: NodeId, input: Input<unknown, unknown>): void {
    const lsn = this.#lsns[id];
    if (this.#states[id] === undefined) return;
    this.#protocol.machine.step(this.#states[id], input, 0, this.#effects(id));
    if (this.#lsns[id] !== lsn) this.step(id, { kind: 'durable', lsn: this.#lsns[id]! });
  }

  /** Returns the keys that have a value at a node. */
  dump(id: NodeId): Record<string, string> {
    const table = this.#protocol.keyTable!(this.#states[id]);
    const entries = Array.from({ length: table.rowCount }, (_, row) => table.keyAt(row)).flatMap(
      (key) => {
        const value = key === undefined ? null : this.#protocol.peek(this.#states[id], key).value;
        return value === null ? [] : [[key, Buffer.from(value).toString()]];
      },
    );
    return Object.fromEntries(entries);
  }

  #effects(id: NodeId): Effects<Flight['message'], unknown> {
    return {
      ...NO_EFFECTS,
      send: (to, message) => {
        this.flights.push({ from: { id, inc: this.#incarnations[id]! }, to, message });
        if (!message.kind.startsWith('CHUNK')) return;
        const w = new Writer();
        this.#protocol.messages.encode(message, w);
        this.transferBytes += w.length;
      },
      reply: (request, result) => void (this.#results[request] = result),
      append: (record) => {
        this.logs[id]!.push(record);
        return ++this.#lsns[id]!;
      },
      checkpoint: (records) => {
        this.logs[id] = [...records];
        return ++this.#lsns[id]!;
      },
      event: ({ type }) => void this.events[id]!.push(type),
    };
  }
}

export function toWrite(key: string, value: string | null): Command {
  return value === null ? { f: 'delete', key } : { f: 'set', key, value: Buffer.from(value) };
}
