/**
 * A client's connection to the network. It has one request in flight, matches responses by message ID and drops late
 * ones.
 */
import type { Post } from '../network/network.ts';
import { NoAnswer } from '../../harness/wire/node-protocol/errors.ts';
import { type AnswerForm, checkedAnswer } from '../../harness/wire/node-protocol/form.ts';
import type { Body } from '../../harness/wire/node-protocol/message.ts';

export const TIMEOUT_MS = 5_000;

export class Connection {
  readonly name: string;
  readonly #network: Post;
  #last = 0;
  #take: ((body: Body) => void) | undefined;

  constructor(network: Post, name: string) {
    this.name = name;
    this.#network = network;
    network.join(name, ({ body }) => {
      if (body.in_reply_to === this.#last) this.#take?.(body);
    });
  }

  /** Sends a request and returns the validated response. Throws `NoAnswer`, `RpcError` or `MalformedAnswer`. */
  async ask(
    node: string,
    type: string,
    fields: Readonly<Record<string, unknown>>,
    form: AnswerForm,
    timeoutMs = TIMEOUT_MS,
  ): Promise<Body> {
    const request = { type, ...fields, msg_id: ++this.#last };
    const body = await new Promise<Body | undefined>((resolve) => {
      const timer = setTimeout(() => resolve(undefined), timeoutMs);
      this.#take = (answer) => {
        clearTimeout(timer);
        resolve(answer);
      };
      this.#network.send({ src: this.name, dest: node, body: request });
    });
    this.#take = undefined;
    if (body === undefined) throw new NoAnswer(`no response within ${timeoutMs} ms`);
    return checkedAnswer(node, request, body, form);
  }

  close(): void {
    this.#network.leave(this.name);
  }
}
