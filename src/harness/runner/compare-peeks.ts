/**
 * Reads each replica's local copy of every key at the end of a run. Replicas may still be catching up, so keys that
 * differ are read again until they agree or the deadline passes. The last reading is recorded, and the checker decides
 * whether it shows divergence.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Peek, System } from '../target.ts';

export interface ComparePeeksOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'peek'>;
  readonly recorder: Pick<Recorder, 'final'>;
  readonly nodes: readonly NodeName[];
  readonly keys: readonly number[];
  /** Returns the system time at which retries end. It is called once every key has been read once. */
  readonly deadline: () => number;
}

type Look = Peek | { readonly error: string };

const AGAIN_NS = 100e6;

/** Peeks at every key on every node and calls `done` once everything is recorded. */
export function comparePeeks(options: ComparePeeksOptions, done: () => void): void {
  if (options.system.peek === undefined || options.nodes.length === 0) return done();
  lookAt(options, options.keys, (differing, looks) =>
    again({ ...options, untilNs: options.deadline() }, differing, looks, done),
  );
}

function again(
  options: ComparePeeksOptions & { readonly untilNs: number },
  keys: readonly number[],
  looks: ReadonlyMap<number, ReadonlyMap<NodeName, Look>>,
  done: () => void,
): void {
  const { system } = options;
  if (keys.length === 0 || system.nowNs() > options.untilNs) {
    record(options, looks);
    return done();
  }
  system.at(system.nowNs() + AGAIN_NS, () => {
    lookAt(options, keys, (differing, newer) =>
      again(options, differing, new Map([...looks, ...newer]), done),
    );
  });
}

/** Reads from all nodes in parallel, one key at a time on each. */
function lookAt(
  { system, nodes }: ComparePeeksOptions,
  keys: readonly number[],
  done: (differing: number[], looks: Map<number, Map<NodeName, Look>>) => void,
): void {
  const looks = new Map(keys.map((key) => [key, new Map<NodeName, Look>()]));
  let open = nodes.length;
  const step = (node: NodeName, i: number): void => {
    const key = keys[i];
    if (key !== undefined) {
      system.peek?.(node, key, (look) => {
        looks.get(key)?.set(node, look);
        step(node, i + 1);
      });
      return;
    }
    open -= 1;
    if (open === 0)
      done(
        keys.filter((own) => differ([...(looks.get(own)?.values() ?? [])])),
        looks,
      );
  };
  for (const node of nodes) step(node, 0);
}

/** Whether the replicas hold different values, or one could not be read. */
function differ(looks: readonly Look[]): boolean {
  const held = looks.map((look) =>
    'error' in look ? undefined : JSON.stringify([look.value, look.ts]),
  );
  return held.some((text) => text === undefined || text !== held[0]);
}

function record(
  { recorder, keys, nodes }: ComparePeeksOptions,
  looks: ReadonlyMap<number, ReadonlyMap<NodeName, Look>>,
): void {
  for (const key of keys) {
    for (const node of nodes) {
      const look = looks.get(key)?.get(node);
      if (look === undefined) continue;
      if ('error' in look)
        recorder.final({ type: 'fail', key, node, value: null, error: look.error });
      else recorder.final({ type: 'ok', key, node, ...look });
    }
  }
}
