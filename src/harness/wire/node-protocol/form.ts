/** Validates responses against schemas and describes any mismatch. */
import { MalformedAnswer, RpcError } from './errors.ts';
import { isObject, wholeNumber } from './json.ts';
import { type Body, shown } from './message.ts';

/** Validates a value. Returns a description of the problem, if any. */
export type Form = (x: unknown) => string | undefined;

export const anything: Form = (x) => (x === undefined ? 'is missing' : undefined);

export const whole: Form = (x) =>
  wholeNumber(x) === undefined ? `is ${shown(x)}; expected an integer` : undefined;

/** Matches a list. `null` is accepted, because Go programs encode an empty list that way. */
export function listOf(item: Form): Form {
  return (x) => {
    if (x === null) return undefined;
    if (!Array.isArray(x)) return `is ${shown(x)}; expected a list`;
    for (const [i, each] of x.entries()) {
      const wrong = item(each);
      if (wrong !== undefined) return `has an item ${i} that ${wrong}`;
    }
    return undefined;
  };
}

/** Matches a list with exactly these items. */
export function tuple(...items: readonly Form[]): Form {
  return (x) => {
    if (!Array.isArray(x) || x.length !== items.length)
      return `is ${shown(x)}; expected a list of ${items.length}`;
    for (const [i, form] of items.entries()) {
      const wrong = form(x[i]);
      if (wrong !== undefined) return `has an item ${i} that ${wrong}`;
    }
    return undefined;
  };
}

/** Matches a JSON object whose values share one schema. `null` is accepted as an empty object. */
export function mapOf(value: Form): Form {
  return (x) => {
    if (x === null) return undefined;
    if (!isObject(x)) return `is ${shown(x)}; expected an object`;
    for (const [name, each] of Object.entries(x)) {
      const wrong = value(each);
      if (wrong !== undefined) return `has a field "${name}" that ${wrong}`;
    }
    return undefined;
  };
}

/** The type of a response and its fields other than `type`, `in_reply_to` and `msg_id`. */
export interface AnswerForm {
  readonly type: string;
  readonly fields?: Readonly<Record<string, Form>>;
}

/** Returns the response if it is valid. Otherwise throws `RpcError` or `MalformedResponse`. */
export function checkedAnswer(node: string, request: Body, answer: Body, form: AnswerForm): Body {
  if (answer.type === 'error') throw new RpcError(answer);
  const wrong = wrongWith(answer, form);
  if (wrong === undefined) return answer;
  throw new MalformedAnswer(
    `${node} responded to ${JSON.stringify(request)} with ${JSON.stringify(answer)}: ${wrong}`,
  );
}

/** Describes the problem with a response, if any. Unexpected fields are a problem too. */
export function wrongWith(body: Body, { type, fields = {} }: AnswerForm): string | undefined {
  if (body.type !== type) return `"type" is ${shown(body.type)}; expected "${type}"`;
  for (const [name, form] of Object.entries(fields)) {
    const wrong = form(body[name]);
    if (wrong !== undefined) return `"${name}" ${wrong}`;
  }
  const known = new Set(['type', 'in_reply_to', 'msg_id', ...Object.keys(fields)]);
  const more = Object.keys(body).filter((name) => !known.has(name));
  if (more.length > 0)
    return `it has the unexpected ${more.length === 1 ? 'field' : 'fields'} ${more.map((name) => `"${name}"`).join(', ')}; a response must not echo the request`;
  const { msg_id: id } = body;
  return id === undefined || wholeNumber(id) !== undefined
    ? undefined
    : `"msg_id" is ${shown(id)}; expected an integer`;
}
