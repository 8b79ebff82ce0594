/** Validates responses against schemas and describes any mismatch. */
import { MalformedResponse, RpcError } from './errors.ts';
import { isObject, integerText } from './json.ts';
import { type Body, formatValue } from './message.ts';

/** Validates a value. Returns a description of the problem, if any. */
export type Schema = (x: unknown) => string | undefined;

export const anything: Schema = (x) => (x === undefined ? 'is missing' : undefined);

export const integer: Schema = (x) =>
  integerText(x) === undefined ? `is ${formatValue(x)}; expected an integer` : undefined;

/** Matches a list. `null` is accepted, because Go programs encode an empty list that way. */
export function listOf(item: Schema): Schema {
  return (x) => {
    if (x === null) return undefined;
    if (!Array.isArray(x)) return `is ${formatValue(x)}; expected a list`;
    for (const [i, each] of x.entries()) {
      const problem = item(each);
      if (problem !== undefined) return `has an item ${i} that ${problem}`;
    }
    return undefined;
  };
}

/** Matches a list with exactly these items. */
export function tuple(...items: readonly Schema[]): Schema {
  return (x) => {
    if (!Array.isArray(x) || x.length !== items.length)
      return `is ${formatValue(x)}; expected a list of ${items.length}`;
    for (const [i, schema] of items.entries()) {
      const problem = schema(x[i]);
      if (problem !== undefined) return `has an item ${i} that ${problem}`;
    }
    return undefined;
  };
}

/** Matches a JSON object whose values share one schema. `null` is accepted as an empty object. */
export function mapOf(value: Schema): Schema {
  return (x) => {
    if (x === null) return undefined;
    if (!isObject(x)) return `is ${formatValue(x)}; expected an object`;
    for (const [name, each] of Object.entries(x)) {
      const problem = value(each);
      if (problem !== undefined) return `has a field "${name}" that ${problem}`;
    }
    return undefined;
  };
}

/** The type of a response and its fields other than `type`, `in_reply_to` and `msg_id`. */
export interface ResponseSchema {
  readonly type: string;
  readonly fields?: Readonly<Record<string, Schema>>;
}

/** Returns the response if it is valid. Otherwise throws `RpcError` or `MalformedResponse`. */
export function validateResponse(
  node: string,
  request: Body,
  response: Body,
  schema: ResponseSchema,
): Body {
  if (response.type === 'error') throw new RpcError(response);
  const problem = findResponseProblem(response, schema);
  if (problem === undefined) return response;
  throw new MalformedResponse(
    `${node} responded to ${JSON.stringify(request)} with ${JSON.stringify(response)}: ${problem}`,
  );
}

/** Describes the problem with a response, if any. Unexpected fields are a problem too. */
export function findResponseProblem(
  body: Body,
  { type, fields = {} }: ResponseSchema,
): string | undefined {
  if (body.type !== type) return `"type" is ${formatValue(body.type)}; expected "${type}"`;
  for (const [name, schema] of Object.entries(fields)) {
    const problem = schema(body[name]);
    if (problem !== undefined) return `"${name}" ${problem}`;
  }
  const allowedFields = new Set(['type', 'in_reply_to', 'msg_id', ...Object.keys(fields)]);
  const unexpected = Object.keys(body).filter((name) => !allowedFields.has(name));
  if (unexpected.length > 0)
    return `it has the unexpected ${unexpected.length === 1 ? 'field' : 'fields'} ${unexpected.map((name) => `"${name}"`).join(', ')}; a response must not echo the request`;
  const { msg_id: id } = body;
  return id === undefined || integerText(id) !== undefined
    ? undefined
    : `"msg_id" is ${formatValue(id)}; expected an integer`;
}
