/** The requests of Maelstrom's `lin-kv` and transaction workloads, which `--client` programs also serve. */
import { MalformedResponse } from './errors.ts';
import { type ResponseSchema, anything, type Schema, listOf } from './schema.ts';
import { jsonKey } from './json.ts';
import { type Body, formatValue } from './message.ts';

/** Sends a request and returns the validated response. Rejects on an error, a timeout or a malformed response. */
export type SendRequest = (
  type: string,
  fields: Readonly<Record<string, unknown>>,
  response: ResponseSchema,
  timeoutMs?: number,
) => Promise<Body>;

export type MicroOperation = readonly [f: string, key: unknown, value: unknown];

/** Sends a register operation. Returns the value that was read, or `value` for a write or a compare-and-set. */
export async function requestRegister(
  send: SendRequest,
  [f, key, value]: MicroOperation,
  timeoutMs?: number,
): Promise<unknown> {
  if (f === 'read') {
    const schema = { type: 'read_ok', fields: { value: anything } };
    return (await send('read', { key }, schema, timeoutMs))['value'];
  }
  if (f === 'write') await send('write', { key, value }, { type: 'write_ok' }, timeoutMs);
  else {
    const [from, to] = value as readonly [unknown, unknown];
    await send('cas', { key, from, to }, { type: 'cas_ok' }, timeoutMs);
  }
  return value;
}

/** Sends a transaction and returns its micro-operations with the values that were read. */
export async function requestTransaction(
  send: SendRequest,
  request: readonly MicroOperation[],
  write: 'append' | 'w',
): Promise<unknown> {
  const schema = { type: 'txn_ok', fields: { txn: listOf(microOperationSchema(write)) } };
  const { txn } = await send('txn', { txn: request }, schema);
  const response = (txn ?? []) as readonly MicroOperation[];
  if (matchesRequest(request, response)) return txn;
  throw new MalformedResponse(
    `the response has different micro-operations: ${formatValue(request)} was requested, but ${formatValue(response)} was returned`,
  );
}

function microOperationSchema(write: string): Schema {
  return (x) => {
    if (!Array.isArray(x) || x.length !== 3)
      return `is ${formatValue(x)}; expected [f, key, value]`;
    const [f, , value] = x as unknown[];
    if (f === write) return undefined;
    if (f !== 'r') return `is ${formatValue(x)}; expected "r" or "${write}" first`;
    return write === 'append' ? listOf(anything)(value) : undefined;
  };
}

function matchesRequest(
  request: readonly MicroOperation[],
  response: readonly MicroOperation[],
): boolean {
  return (
    request.length === response.length &&
    request.every(([f, key, value], i) => {
      const [f2, key2, value2] = response[i] as MicroOperation;
      return (
        f === f2 &&
        jsonKey(key) === jsonKey(key2) &&
        (f === 'r' || jsonKey(value) === jsonKey(value2))
      );
    })
  );
}
