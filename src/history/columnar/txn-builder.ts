/** Builds the columns of a transactional history event by event. */
import { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { asKey } from '../independent.ts';
import { KeyTable } from './keys.ts';
import { LongestLists } from './longest-lists.ts';
import type { Micros } from './micros.ts';
import { INFO, OK, READ, type TxnKind, type Txns, UNKNOWN, WRITE } from './txns.ts';
import { Values } from './values.ts';

/** Marks a transaction whose micro-operations are not known yet, because its invocation does not list them. */
const UNSPECIFIED = -1;

/**
 * The maximum number of integers to reserve in a column at once. Unused capacity costs address space but no physical
 * memory.
 */
const MAX_RESERVE = 1 << 26;

/** Collects transactions in invocation order. The caller must track which transactions are open. */
export class TxnBuilder {
  readonly kind: TxnKind;
  readonly #type = new IntList();
  readonly #lane = new IntList();
  readonly #invoked = new IntList();
  readonly #completed = new IntList();
  readonly #first = new IntList();
  readonly #end = new IntList();
  readonly #barrierOf = new IntList();
  readonly #barrierFirst = new IntList();
  readonly #of = new IntList();
  readonly #f = new IntList();
  readonly #key = new IntList();
  readonly #v = new IntList();
  readonly #keys = new KeyTable();
  readonly #lists = new LongestLists();
  readonly #values = new Values();
  readonly #processes = new Map<number | string, number>();
  /**
   * The transactions that have committed since the last invocation. They all precede the next invocation in real time.
   */
  readonly #recentlyCommitted = new IntList();
  #n = 0;

  constructor(kind: TxnKind) {
    this.kind = kind;
  }

  /**
   * Reserves capacity for the whole history, given the fraction read so far, because large columns are slow to
   * reallocate.
   */
  expect(fractionRead: number): void {
    const perTxnColumns = [
      this.#type,
      this.#lane,
      this.#invoked,
      this.#completed,
      this.#first,
      this.#end,
    ];
    for (const list of [...perTxnColumns, this.#barrierOf, this.#of, this.#f, this.#key, this.#v])
      list.reserve(Math.min(MAX_RESERVE, Math.ceil((1.05 * list.length) / fractionRead)));
  }

  /** Adds a transaction with its requested micro-operations, if known, and returns its index. */
  invoke(process: number | string, event: number, requested: Micros | undefined): number {
    const t = this.#n++;
    if (this.#recentlyCommitted.length > 0) this.#closeBarrier(t);
    this.#lane.push(this.#processes.getOrInsertComputed(process, () => this.#processes.size));
    this.#type.push(INFO);
    this.#invoked.push(event);
    this.#completed.push(-1);
    this.#first.push(this.#f.length);
    if (requested !== undefined) this.#add(t, requested);
    this.#end.push(requested === undefined ? UNSPECIFIED : this.#f.length);
    this.#barrierOf.push(-1);
    return t;
  }

  /** Appends the micro-operations of transaction `t`, with the results of its reads marked as unknown. */
  #add(t: number, { n, f, key, v }: Micros): void {
    for (let i = 0; i < n; i++) {
      this.#of.push(t);
      this.#f.push(f[i] as number);
      this.#key.push(key[i] as number);
      this.#v.push(f[i] === READ ? UNKNOWN : (v[i] as number));
    }
  }

  /**
   * Records the outcome of transaction `t`. `event` is the index of the completion, or −1 if there is none. Returns
   * false if the completion's micro-operations, `reported`, differ from those of the invocation.
   */
  complete(t: number, type: number, event: number, reported?: Micros): boolean {
    if (this.#end.items[t] === UNSPECIFIED) {
      this.#first.items[t] = this.#f.length;
      if (type === OK && reported !== undefined) this.#add(t, reported);
      this.#end.items[t] = this.#f.length;
    }
    this.#type.items[t] = type;
    this.#completed.items[t] = event;
    if (type === OK) this.#recentlyCommitted.push(t);
    return reported === undefined || this.#applyResults(t, reported, type === OK);
  }

  #applyResults(t: number, { n, f, key, v, items, length }: Micros, isKnown: boolean): boolean {
    const first = this.#first.items[t] as number;
    if ((this.#end.items[t] as number) - first !== n) return false;
    const fs = this.#f.items;
    const keys = this.#key.items;
    const vs = this.#v.items;
    for (let i = 0, m = first; i < n; i++, m++) {
      if (fs[m] !== f[i] || keys[m] !== key[i]) return false;
      const value = v[i] as number;
      if (f[i] === WRITE && vs[m] !== value) return false;
      if (f[i] === READ && isKnown)
        vs[m] =
          this.kind === 'list-append'
            ? this.#lists.read(key[i] as number, items, value, length[i] as number)
            : value;
    }
    return true;
  }

  /** Returns the numeric ID of a key, and assigns one if the key is new. */
  keyId(key: Value): number {
    const id = this.#keys.id(asKey(key));
    if (id === this.#lists.keys) this.#lists.addKey();
    return id;
  }

  /** Whether all values in the history are nil or small non-negative integers, which need no lookup table. */
  get isPlain(): boolean {
    return this.#values.size === 0;
  }

  /** Returns the ID of a value, as encoded by `Values`. */
  valueId(value: Value): number {
    return this.#values.id(value);
  }

  finish(): Txns {
    const f = this.#f.view();
    const key = this.#key.view();
    const v = this.#v.view();
    this.#lists.relist((m) => f[m] === READ && v[m] !== UNKNOWN, key, v);
    const values = this.#values;
    return {
      kind: this.kind,
      n: this.#n,
      type: new Uint8Array(this.#type.view()),
      lane: this.#lane.view(),
      invoked: this.#invoked.view(),
      completed: this.#completed.view(),
      first: this.#first.view(),
      end: this.#end.view(),
      of: this.#of.view(),
      f: new Uint8Array(f),
      key,
      v,
      ...this.#lists.columns(this.#keys.names.length),
      barrierOf: this.#barrierOf.view(),
      barrierFirst: this.#barrierFirst.view(),
      keyNames: this.#keys.names,
      processes: [...this.#processes.keys()],
      nameOf: (value) => values.of(value),
    };
  }

  #closeBarrier(t: number): void {
    const barrier = this.#barrierFirst.push(t);
    for (let i = 0; i < this.#recentlyCommitted.length; i++)
      this.#barrierOf.items[this.#recentlyCommitted.items[i] as number] = barrier;
    this.#recentlyCommitted.length = 0;
  }
}
