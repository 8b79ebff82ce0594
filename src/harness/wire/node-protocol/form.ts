/** The forms that answers must have, and in words what is wrong with one that has another. */
import { MalformedAnswer, RpcError } from './errors.ts';
import { isObject, wholeNumber } from './json.ts';
import { type Body, shown } from './message.ts';

/** What is wrong with a value; undefined: it has the form. */
export type Form = (x: unknown) => string | undefined;

export const anything: Form = (x) => (x === undefined ? 'is missing' : undefined);

export const whole: Form = (x) =>
  wholeNumber(x) === undefined ? `is ${shown(x)}; expected a whole number` : undefined;

/** `null` passes: Go programs write it for an empty list. */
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

/** A list with just these items. */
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

/** A JSON object from names to values of one form; `null` passes as an empty one. */
export function mapOf(value: Form): Form {
  return (x) => {
    if (x === null) return undefined;
    if (!isObject(x)) return `is ${shown(x)}; expected an object`;
    for (const [name, each] of Object.entries(x)) {
      const wrong = value(each);
      if (wrong !== undefined) return `has "${name}" that ${wrong}`;
    }
    return undefined;
  };
}

/** Fields of an answer besides `type`, `in_reply_to` and `msg_id`. */
export interface AnswerForm {
  readonly type: string;
  readonly fields?: Readonly<Record<string, Form>>;
}

/** The answer, if it is a good one. Throws `RpcError` or `MalformedAnswer`. */
export function checkedAnswer(node: string, request: Body, answer: Body, form: AnswerForm): Body {
  if (answer.type === 'error') throw new RpcError(answer);
  const wrong = wrongWith(answer, form);
  if (wrong === undefined) return answer;
  throw new MalformedAnswer(
    `${node} answered ${JSON.stringify(request)} with ${JSON.stringify(answer)}: ${wrong}`,
  );
}

/** What is wrong with an answer; undefined: nothing. Fields that nobody asked for are wrong too. */
export function wrongWith(body: Body, { type, fields = {} }: AnswerForm): string | undefined {
  if (body.type !== type) return `"type" is ${shown(body.type)}; expected "${type}"`;
  for (const [name, form] of Object.entries(fields)) {
    const wrong = form(body[name]);
    if (wrong !== undefined) return `"${name}" ${wrong}`;
  }
  const known = new Set(['type', 'in_reply_to', 'msg_id', ...Object.keys(fields)]);
  const more = Object.keys(body).filter((name) => !known.has(name));
  if (more.length > 0)
    return `it has ${more.map((name) => `"${name}"`).join(', ')} besides; an answer does not send the request back`;
  const { msg_id: id } = body;
  return id === undefined || wholeNumber(id) !== undefined
    ? undefined
    : `"msg_id" is ${shown(id)}; expected a whole number`;
}
