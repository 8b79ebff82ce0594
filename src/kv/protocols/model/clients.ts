/** The clients of a model: the requests that they may issue, their order, and which have been issued so far. */
import { latin1Bytes, latin1Text } from '../../../base/encodings.ts';
import { nodeName } from '../../../base/node-name.ts';
import type { Bytes, Command, NodeId } from '../../../base/operation.ts';
import type { Bounds } from './bounds.ts';
import type { Charge, Choice, NodeStep } from './model.ts';

/** A request that a client may issue once. */
export interface ClientRequest {
  readonly node: NodeId;
  /** The request type: 0 for a blind write, 1 for a read-modify-write, 2 for a read, 3 for a deletion and 4 for a pipeline. */
  readonly kind: number;
  /** The request's index among those of the same node and type, which are issued in order. */
  readonly nth: number;
  readonly id: number;
  readonly command: Command;
  /** The writes of a pipeline, which have consecutive ids. Only the first is a request that can be issued. */
  readonly pipeline?: readonly Command[];
}

/** The client-related part of an environment's state. */
export interface ClientState {
  /** For each node, the number of requests of each type issued so far. */
  readonly asked: readonly (readonly number[])[];
  readonly charged: Readonly<Record<Charge, number>>;
}

export function modelKeys(bounds: Bounds): readonly string[] {
  return Array.from({ length: bounds.keys }, (_, i) => `k${i}`);
}

/** Lists all possible requests. Each update writes a unique value, and a request may target any key. */
export function clientRequests(bounds: Bounds): readonly ClientRequest[] {
  const allRequests: ClientRequest[] = [];
  let value = 0;
  const add = (node: NodeId, kind: number, nth: number, make: (key: string) => Command): void => {
    for (const key of modelKeys(bounds))
      allRequests.push({ node, kind, nth, id: allRequests.length + 1, command: make(key) });
  };
  const nextValue = (): Bytes => latin1Bytes(String.fromCharCode(97 + value++));
  for (let node = 0; node < bounds.nodes; node++) {
    for (const [kind, f] of (['set', 'getset'] as const).entries()) {
      const count = (kind === 0 ? bounds.writes : bounds.rmws)[node] ?? 0;
      for (let nth = 0; nth < count; nth++) {
        const bytes = nextValue();
        add(node, kind, nth, (key) => ({ f, key, value: bytes }));
      }
    }
    for (let nth = 0; nth < (bounds.reads[node] ?? 0); nth++)
      add(node, 2, nth, (key) => ({ f: 'get', key }));
    for (let nth = 0; nth < (bounds.deletes[node] ?? 0); nth++)
      add(node, 3, nth, (key) => ({ f: 'delete', key }));
    for (let nth = 0; nth < (bounds.pipelines[node] ?? 0); nth++) {
      const bytes = nextValue();
      const pipeline = modelKeys(bounds).map((key): Command => ({ f: 'set', key, value: bytes }));
      for (const command of pipeline)
        allRequests.push({ node, kind: 4, nth, id: allRequests.length + 1, command, pipeline });
    }
  }
  return allRequests;
}

export function initialClientState(nodes: number): ClientState {
  return {
    asked: Array.from({ length: nodes }, () => [0, 0, 0, 0, 0]),
    charged: { loss: 0, dup: 0, timer: 0 },
  };
}

/**
 * Returns the next request of each client. With `atOnce`, a request is enabled only if its node starts it in the same
 * step, which suits protocols where a queued request adds no new behaviour.
 */
export function nextRequests<E extends ClientState>(
  e: E,
  requests: readonly ClientRequest[],
  atOnce: boolean,
): Choice<E>[] {
  return requests
    .filter(({ node, kind, nth }) => e.asked[node]?.[kind] === nth)
    .filter(({ command, pipeline }) => pipeline === undefined || pipeline[0] === command)
    .map(({ node, kind, id, command, pipeline }) => {
      const issuedCounts = e.asked.map((counts, at) =>
        at === node ? counts.map((n, k) => (k === kind ? n + 1 : n)) : counts,
      );
      const text = 'value' in command ? ` ${latin1Text(command.value)}` : '';
      const name = `${command.f} ${(pipeline ?? [command]).map(({ key }) => key).join()}${text}`;
      const input = {
        kind: 'request',
        id,
        command,
        deadlineUs: Infinity,
        ...(pipeline && { pipeline }),
      } as const;
      const step: NodeStep = { node, name, input, ...(atOnce && { atOnce }) };
      return {
        name: `${nodeName(node)} ${name}`,
        next: { ...e, asked: issuedCounts },
        steps: [step],
      };
    });
}

/** Returns the state after one more loss, duplication or timeout, or undefined if the budget is exhausted. */
export function applyCharge<E extends ClientState>(
  e: E,
  charge: Charge,
  { loss, dup, resends }: Bounds,
): E | undefined {
  const limit = { loss, dup, timer: resends }[charge];
  if (e.charged[charge] >= limit) return undefined;
  return { ...e, charged: { ...e.charged, [charge]: e.charged[charge] + 1 } };
}
