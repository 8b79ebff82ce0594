/** Applies the payload codec to everything that a target's clients send and receive. */
import { outcomeFromResponse } from '../../base/client-outcome.ts';
import { Definite, type Op, type Outcome, type Value } from '../../base/operation.ts';
import type { Target } from '../../cluster/target.ts';
import type { Client } from '../../cluster/target/client.ts';
import { getSecret, getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import { PayloadCodec, type PayloadSizes } from './payload-codec.ts';

/** The operations that carry stored values, as opposed to amounts, offsets or revisions. */
const WRITES = ['write', 'cas', 'getset', 'append', 'txn', 'put', 'enqueue', 'send'];

export function withPayloads(
  target: Target,
  seed: number,
  sizes: PayloadSizes | undefined,
): Target {
  if (sizes === undefined) return target;
  const codec = new PayloadCodec(seed, sizes);
  const peek = target.peek?.bind(target);
  const wrapped: Target = {
    ...target,
    connect: async (node, signal) => wrapClient(await target.connect(node, signal), codec),
    ...(peek && {
      async peek(node, key, signal) {
        const copy = await peek(node, key, signal);
        return { ...copy, value: codec.decode(copy.value) };
      },
    }),
  };
  return withSpec(wrapped, getSpec(target), getSecret(target));
}

function wrapClient(client: Client, codec: PayloadCodec): Client {
  return {
    ...(client.closed !== undefined && { closed: client.closed }),
    close: () => client.close(),
    async invoke(op, signal) {
      const value = WRITES.includes(op.f) ? mapValues(op, op.value, codec.encode) : op.value;
      try {
        const response = await client.invoke({ ...op, value }, signal);
        return decodeOutcome(op, outcomeFromResponse(op, response), codec);
      } catch (error) {
        if (!(error instanceof Definite) || error.observed === undefined) throw error;
        throw new Definite(error.message, codec.decode(error.observed));
      }
    },
  };
}

function decodeOutcome(op: Op, outcome: Outcome, { decode }: PayloadCodec): Outcome {
  if (outcome.type === 'fail' && outcome.observed !== undefined)
    return { ...outcome, observed: decode(outcome.observed) };
  if (outcome.type !== 'ok') return outcome;
  return {
    ...outcome,
    value: mapValues(op, outcome.value, decode),
    ...(outcome.result !== undefined && { result: decode(outcome.result) }),
  };
}

/** A transaction and a `put` of several keys consist of tuples, in which only the last item is a value. */
function mapValues({ f }: Op, value: Value, convert: (value: Value) => Value): Value {
  if ((f !== 'txn' && f !== 'put') || !Array.isArray(value)) return convert(value);
  return value.map((tuple: Value) =>
    Array.isArray(tuple) ? [...tuple.slice(0, -1), ...tuple.slice(-1).map(convert)] : tuple,
  );
}
