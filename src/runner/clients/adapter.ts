/** Translates between the operations that a history records and those that a target implements. */
import type { NodeName, Op, Outcome, Value } from '../../base/operation.ts';
import type { Session, System } from '../../cluster/system.ts';

/** Translates the operations of one client. It may keep state, such as a consumer's position in a log. */
export interface Adapter<V = Value> {
  /** Returns the operation to send to the target in place of `op`. */
  request(op: Op<V>): Op<V>;
  /** Returns the outcome to record for `op`, given the outcome of its request. It must not throw. */
  complete(op: Op<V>, outcome: Outcome<V>): Outcome<V>;
}

export interface ClientSystem extends Pick<System, 'nodes' | 'nowNs' | 'at'> {
  /** `client` is the number of the workload's client, if the session is for one. */
  session(node: NodeName, client?: number): Session;
}

/** Returns a view of the system in which every session has its own adapter. */
export function withAdapters(system: ClientSystem, createAdapter: () => Adapter): ClientSystem {
  return {
    nodes: system.nodes,
    nowNs: () => system.nowNs(),
    at: (ns, fn) => system.at(ns, fn),
    session(node, client) {
      const session = system.session(node, client);
      const adapter = createAdapter();
      return {
        onUp: (fn) => session.onUp(fn),
        submit: (op, done) =>
          session.submit(adapter.request(op), (outcome, reconnects) =>
            done(adapter.complete(op, outcome), reconnects),
          ),
        close: () => session.close(),
      };
    },
  };
}

/**
 * Returns the adapter that all clients share if every key is a counter. A client may report an absent counter as 0, but
 * the register model equates the two only on a key that has an `add`.
 */
export function adaptCounters(
  { name, model }: { readonly name: string; readonly model?: unknown },
  mix: Readonly<Record<string, number>>,
): (() => Adapter) | undefined {
  const onlyAdds = Object.keys(mix).every((f) => f === 'read' || f === 'add' || mix[f] === 0);
  if (model !== 'counter' && !(name === 'rmw' && onlyAdds)) return undefined;
  const existing = new Set<number>();
  return () => ({
    request: (op) => op,
    complete({ f, key }, outcome) {
      if (outcome.type !== 'ok' || existing.has(key)) return outcome;
      if (f === 'add') existing.add(key);
      return f === 'read' && outcome.value === 0 ? { ...outcome, value: null } : outcome;
    },
  });
}
