/**
 * A Jepsen-style history. Each invocation is followed by `ok` (it took effect), `fail` (it did not) or `info` (it is
 * indeterminate, and the client continues as a new process).
 */

/** An operation that has not been invoked yet. */
export interface Invocation {
  readonly f: string;
  readonly value: unknown;
  /** Marks a final read, which is made after the network has healed. */
  readonly final?: true;
  /** Makes a Kafka consumer start at the first offset of each key. */
  readonly seekToBeginning?: true;
}

export interface TestEvent extends Invocation {
  readonly index: number;
  /** The time in ns since the test began. */
  readonly time: number;
  readonly process: number | 'nemesis';
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  /** For a completion, the index of its invocation. */
  readonly of?: number;
  readonly node?: string;
  /** The client's name on the network. */
  readonly via?: string;
  /** The error, as a keyword or as its name and text. */
  readonly error?: string | readonly [string, string | null];
  /** A description of a malformed response. */
  readonly exception?: string;
}
