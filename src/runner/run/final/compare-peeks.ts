/**
 * Reads each replica's local copy of every key at the end of a run. Replicas may still be catching up, so keys that
 * differ are read again until they agree or the deadline passes. The last reading is recorded, and the checker decides
 * whether it shows divergence.
 */
import { copySorted } from '../../../base/json.ts';
import type { NodeName, Value } from '../../../base/operation.ts';
import type { Recorder } from '../../../history/recorder.ts';
import type { Peek } from '../../../cluster/target.ts';
import type { System } from '../../../cluster/system.ts';

export interface ComparePeeksOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'peek'>;
  readonly recorder: Pick<Recorder, 'final'>;
  readonly nodes: readonly NodeName[];
  readonly keys: readonly number[];
  /** The number of keys that are read at a time on each node. The default is 1. */
  readonly sessionsPerNode?: number;
  /** Returns the system time at which retries end. It is called once every key has been read once. */
  readonly deadline: () => number;
}

type Reading = Peek | { readonly error: string };
type Readings = ReadonlyMap<number, ReadonlyMap<NodeName, Reading>>;
type PeekOptions = Omit<ComparePeeksOptions, 'recorder'>;

const RETRY_NS = 100e6;
const REPLICATION_DELAY_NS = 3e9;

/** Reads each node's local copy of every key, and calls `done` once all of them are recorded. */
export function comparePeeks(options: ComparePeeksOptions, done: () => void): void {
  awaitAgreement(options, (readings) => {
    record(options, readings);
    done();
  });
}

/**
 * Waits until the replicas have caught up, for checks that need current results from a system that may serve stale ones.
 * A replica may store a value before it serves it, and some systems cannot be inspected, so a fixed delay follows.
 */
export function awaitReplication(options: PeekOptions, done: () => void): void {
  const { system } = options;
  awaitAgreement(options, () => system.at(system.nowNs() + REPLICATION_DELAY_NS, done));
}

/** Resolves with the node's local copy of a key, or with undefined if the node does not return it. */
export function peekCopy(
  system: Pick<System, 'peek'>,
  node: NodeName,
  key: number,
): Promise<Peek | undefined> {
  return new Promise((resolve) => {
    if (system.peek === undefined) resolve(undefined);
    else system.peek(node, key, (reading) => resolve('error' in reading ? undefined : reading));
  });
}

export async function showsKey(
  system: Pick<System, 'peek'>,
  node: NodeName,
  key: number,
): Promise<boolean> {
  const copy = await peekCopy(system, node, key);
  return copy !== undefined && !isEmpty(copy.value);
}

/** An absent counter may read as 0, and an absent list as empty. */
export function isEmpty(value: Value): boolean {
  return value === null || value === 0 || (Array.isArray(value) && value.length === 0);
}

function awaitAgreement(options: PeekOptions, done: (readings: Readings) => void): void {
  if (options.system.peek === undefined || options.nodes.length === 0) return done(new Map());
  peekAll(options, options.keys, (differing, readings) =>
    retryDiffering({ ...options, untilNs: options.deadline() }, differing, readings, done),
  );
}

function retryDiffering(
  options: PeekOptions & { readonly untilNs: number },
  keys: readonly number[],
  readings: Readings,
  done: (readings: Readings) => void,
): void {
  const { system } = options;
  if (keys.length === 0 || system.nowNs() > options.untilNs) return done(readings);
  system.at(system.nowNs() + RETRY_NS, () => {
    peekAll(options, keys, (differing, newer) =>
      retryDiffering(options, differing, new Map([...readings, ...newer]), done),
    );
  });
}

/** Reads the local copies of the keys from all nodes in parallel. */
function peekAll(
  { system, nodes, sessionsPerNode = 1 }: PeekOptions,
  keys: readonly number[],
  done: (differing: number[], readings: Map<number, Map<NodeName, Reading>>) => void,
): void {
  const readings = new Map(keys.map((key) => [key, new Map<NodeName, Reading>()]));
  let pending = nodes.length * sessionsPerNode;
  const step = (node: NodeName, i: number): void => {
    const key = keys[i];
    if (key !== undefined) {
      system.peek?.(node, key, (reading) => {
        readings.get(key)?.set(node, reading);
        step(node, i + sessionsPerNode);
      });
      return;
    }
    pending -= 1;
    if (pending === 0)
      done(
        keys.filter((candidate) => differ([...(readings.get(candidate)?.values() ?? [])])),
        readings,
      );
  };
  for (const node of nodes) for (let i = 0; i < sessionsPerNode; i++) step(node, i);
}

/** Whether the replicas hold different values, or one could not be read. */
export function differ(readings: readonly Reading[]): boolean {
  const values = readings.map((reading) =>
    'error' in reading ? undefined : JSON.stringify([copySorted(reading.value), reading.ts]),
  );
  return values.some((text) => text === undefined || text !== values[0]);
}

function record({ recorder, keys, nodes }: ComparePeeksOptions, readings: Readings): void {
  for (const key of keys) {
    for (const node of nodes) {
      const reading = readings.get(key)?.get(node);
      if (reading === undefined) continue;
      if ('error' in reading)
        recorder.final({ type: 'fail', key, node, value: null, error: reading.error });
      else recorder.final({ type: 'ok', key, node, ...reading });
    }
  }
}
