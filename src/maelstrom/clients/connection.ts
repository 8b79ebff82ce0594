/**
 * A client's connection to the network. It has one request in flight, matches responses by message ID and discards
 * responses that arrive after the timeout.
 */
import type { Transport } from '../network/network.ts';
import { ResponseTimeout } from '../../cluster/wire/node-protocol/errors.ts';
import { type ResponseSchema, validateResponse } from '../../cluster/wire/node-protocol/schema.ts';
import type { Body } from '../../cluster/wire/node-protocol/message.ts';

export const TIMEOUT_MS = 5_000;

export class Connection {
  readonly name: string;
  readonly #network: Transport;
  #lastId = 0;
  #onResponse: ((body: Body) => void) | undefined;

  constructor(network: Transport, name: string) {
    this.name = name;
    this.#network = network;
    network.join(name, ({ body }) => {
      if (body.in_reply_to === this.#lastId) this.#onResponse?.(body);
    });
  }

  /**
   * Sends a request and returns the validated response. Throws `ResponseTimeout`, `RpcError` or `MalformedResponse`.
   */
  async ask(
    node: string,
    type: string,
    fields: Readonly<Record<string, unknown>>,
    schema: ResponseSchema,
    timeoutMs = TIMEOUT_MS,
  ): Promise<Body> {
    const request = { type, ...fields, msg_id: ++this.#lastId };
    const body = await new Promise<Body | undefined>((resolve) => {
      const timer = setTimeout(() => resolve(undefined), timeoutMs);
      this.#onResponse = (response) => {
        clearTimeout(timer);
        resolve(response);
      };
      this.#network.send({ src: this.name, dest: node, body: request });
    });
    this.#onResponse = undefined;
    if (body === undefined) throw new ResponseTimeout(`no response within ${timeoutMs} ms`);
    return validateResponse(node, request, body, schema);
  }

  close(): void {
    this.#network.leave(this.name);
  }
}
