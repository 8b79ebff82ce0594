/**
 * Defines the interface of a workload, which generates the clients' operations. The built-in workloads in `workloads/`
 * and user-written ones both implement it.
 */
import type { NodeName, Op, OpName, Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Checker, Model, NondeterministicModel } from '../../checkers/checker.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Adapter } from './adapter.ts';

/** The name of a checker, as accepted by `--checker`. */
export type CheckName = 'linearizable' | (string & {});

export interface WorkloadOptions {
  /** The number of keys in use at a time. */
  readonly keys: number;
  /** The planned number of operations. Without `--ops`, the run may have more or fewer, because its load ends with the faults. */
  readonly ops: number;
  /** The relative weight of each operation, such as `{ read: 50, write: 30, cas: 20 }`. */
  readonly mix: Readonly<Record<string, number>>;
  /** The size in bytes to which the workload may pad its values. It is 0 if hermes replaces them with payloads. */
  readonly valueBytes: number;
  /** The first `id` for operations that need one. It is not 1 if the system may remember the ids of earlier runs. */
  readonly firstId?: number | undefined;
  /** The maximum number of micro-operations in a transaction. It is omitted if the system has no transactions. */
  readonly txnLength?: number | undefined;
}

export interface Workload<S = unknown, V = Value> {
  readonly name: string;
  /** A one-line description for `--help`. */
  readonly about?: string;
  readonly needs: readonly OpName[];
  /** The checkers: built-in names, objects, or paths that are relative to the workload's file. */
  readonly checks: readonly (CheckName | Checker<V>)[];
  /** The model, in the same three forms. It describes a single key unless it has a `partition`. */
  readonly model?: string | Model<unknown, V> | NondeterministicModel<unknown, V>;
  readonly initial?: V;
  /** The width in bytes of each element appended to a key. */
  readonly elementBytes?: number;
  /** Whether the elements appended to a key are numbers, zero-padded to `elementBytes`. */
  readonly numbered?: boolean;
  /** Whether the system only stores and compares the written integers, so that `--value-size` may replace them with text. */
  readonly opaqueValues?: boolean;
  /** Whether the workload can group operations into transactions (`txn`) on systems that support them. */
  readonly transactions?: boolean;
  /** Additional fields for the history's header, which configure the checkers. */
  readonly header?: Readonly<Record<string, Value | V | boolean>>;
  /** The default operation weights, which `--mix` overrides. */
  readonly mix: Readonly<Record<string, number>>;
  /** Replaces the defaults of the flags with these names. */
  readonly defaults?: Readonly<Partial<Record<'keys' | 'opsPerKey' | 'concurrency', number>>>;
  /** Creates the workload's state. It must be JSON-serializable and may change only in `next` and `update`. */
  init(options: WorkloadOptions): S;
  next(
    s: S,
    at: {
      readonly process: number;
      /**
       * The client's number, from 0 to `threads` - 1, which unlike its process survives an indeterminate outcome. A run
       * always supplies these three members; they are optional for programs that call `next` themselves.
       */
      readonly thread?: number;
      readonly threads?: number;
      /** The time since the first operation of the run. */
      readonly timeMs?: number;
      readonly node: NodeName;
      readonly key: number;
      readonly random: Random;
      /** The last value that this client observed for the key. */
      readonly seen: V | undefined;
    },
  ): Op<V> | 'wait' | 'done';
  /**
   * With `--races`, returns a client's conditional update of the key. All contenders get the same `seen`, which is the
   * last value that any client observed. If it is omitted or returns undefined, `next` supplies the operation.
   */
  race?(s: S, at: Parameters<Workload<S, V>['next']>[1]): Op<V> | 'wait' | 'done' | undefined;
  update?(s: S, event: HistoryEvent<V>): void;
  /**
   * Returns whether a successful operation changed any data. By default, all but `read`, `get`, `list`, `poll` and
   * `watch` did. A run in which none did is `unknown`, and so is one in which an update succeeded while all nodes were down.
   */
  isUpdate?(completion: HistoryEvent<V>): boolean;
  /** Whether the checks look only for races, so that a run is `unknown` unless updates of one key overlapped. */
  readonly needsContention?: boolean;
  /**
   * Creates the adapter of one client. Without it, the target receives the operations as they are recorded. With it, the
   * target must support only the operations in `needs`.
   */
  adapter?(options: WorkloadOptions): Adapter<V>;
  /**
   * Returns the operations that new processes run on every node after all faults are healed. The default is a read of
   * every key. `keys` lists the keys that the run used.
   */
  final?(s: S, keys: readonly number[]): readonly Op<V>[] | undefined;
  /** Returns whether a final operation that completed with this value must be repeated, as a drain's dequeues are. */
  hasMore?(value: V): boolean;
}
