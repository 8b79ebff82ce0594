/** Applies the payload codec to everything that a target's clients send and receive. */
import { outcomeFromResponse } from '../../base/client-outcome.ts';
import { Definite, type Op, type Outcome, type Value } from '../../base/operation.ts';
import type { Target } from '../../cluster/target.ts';
import type { Client } from '../../cluster/target/client.ts';
import { getSecret, getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import type { PayloadBudget } from './payload-budget.ts';
import { listPayloads, PayloadCodec, type PayloadSizes } from './payload-codec.ts';

/** The operations that carry stored values, as opposed to amounts, offsets or revisions. */
export const WRITES = ['write', 'cas', 'getset', 'append', 'txn', 'put', 'enqueue', 'send'];

/** Limits the payloads of a run, and learns whether a client has read one. */
export interface PayloadMeter {
  readonly budget: PayloadBudget;
  hasRead: boolean;
}

type FindCodec = (key: number) => PayloadCodec | undefined;

export function withPayloads(
  target: Target,
  seed: number,
  sizes: PayloadSizes | undefined,
  meter?: PayloadMeter,
): Target {
  if (sizes === undefined) return target;
  const codec = new PayloadCodec(seed, sizes);
  return withCodecs(target, () => codec, meter);
}

/** The values of a key for which `findCodec` returns undefined pass unchanged. */
export function withCodecs(target: Target, findCodec: FindCodec, meter?: PayloadMeter): Target {
  const peek = target.peek?.bind(target);
  const wrapped: Target = {
    ...target,
    connect: async (node, signal) =>
      wrapClient(await target.connect(node, signal), findCodec, meter),
    ...(peek && {
      async peek(node, key, signal) {
        const copy = await peek(node, key, signal);
        const codec = findCodec(key);
        return codec === undefined ? copy : { ...copy, value: codec.decode(copy.value) };
      },
    }),
  };
  return withSpec(wrapped, getSpec(target), getSecret(target));
}

function wrapClient(client: Client, findCodec: FindCodec, meter: PayloadMeter | undefined): Client {
  return {
    ...(client.closed !== undefined && { closed: client.closed }),
    close: () => client.close(),
    async invoke(op, signal) {
      const codec = findCodec(op.key);
      if (codec === undefined) return client.invoke(op, signal);
      const value = WRITES.includes(op.f) ? encodeValues(op, codec, meter?.budget) : op.value;
      try {
        const response = await client.invoke({ ...op, value }, signal);
        const outcome = outcomeFromResponse(op, response);
        if (meter !== undefined) meter.hasRead ||= readsPayload(value, outcome);
        return decodeOutcome(op, outcome, codec);
      } catch (error) {
        if (!(error instanceof Definite) || error.observed === undefined) throw error;
        throw new Definite(error.message, codec.decode(error.observed));
      }
    },
  };
}

function encodeValues(op: Op, codec: PayloadCodec, budget: PayloadBudget | undefined): Value {
  const encode = (value: Value, key: Value, isStored = true): Value =>
    codec.encode(value, (id, bytes) => budget?.admit(key, id, bytes, isStored) ?? true);
  if (op.f === 'cas' && Array.isArray(op.value))
    return op.value.map((each: Value, i) => encode(each, op.key, i > 0));
  return mapValues(op, op.value, encode);
}

/** A response may repeat what the request has sent, which does not show that the store can return it. */
function readsPayload(sent: Value, outcome: Outcome): boolean {
  if (outcome.type !== 'ok') return false;
  const own = listPayloads(sent);
  return listPayloads([outcome.value, outcome.result ?? null]).some((each) => !own.includes(each));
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

/** A transaction and a `put` of several keys consist of tuples, in which only the last item is a value. Its key precedes it. */
function mapValues(
  { f, key }: Op,
  value: Value,
  convert: (value: Value, key: Value) => Value,
): Value {
  if ((f !== 'txn' && f !== 'put') || !Array.isArray(value)) return convert(value, key);
  return value.map((tuple: Value) =>
    Array.isArray(tuple)
      ? [
          ...tuple.slice(0, -1),
          ...tuple.slice(-1).map((last: Value) => convert(last, tuple.at(-2) ?? key)),
        ]
      : tuple,
  );
}
