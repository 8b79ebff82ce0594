/**
 * As much of MongoDB's protocol as a test needs: one connection to one server, one command at a time, each sent once.
 * The official driver would find the primary by itself, and send some commands twice. See "MongoDB Wire Protocol" in
 * its documentation (OP_MSG).
 */
import type { Address } from '../../src/harness/cluster/testbed/network.ts';
import { type Bson, decodeBson, type Document, encodeBson, Opaque, uuid } from './bson.ts';
import { MessageClient } from '../shared/message-client.ts';

const OP_MSG = 2013;
/** Length, number of the message, of the one that it answers, and kind; flags; kind of the section that follows. */
const HEAD = 21;

/** The server refused a command. */
export class MongoError extends Error {
  /** See `src/mongo/base/error_codes.yml` of MongoDB. */
  readonly code: unknown;
  readonly labels: readonly unknown[];

  constructor(response: Document) {
    const { code, errorLabels = [] } = response;
    super(describeError(response));
    this.code = code;
    this.labels = errorLabels as readonly unknown[];
  }
}

function describeError({ codeName, errmsg }: Document): string {
  return typeof codeName === 'string' ? `${codeName}: ${errmsg as string}` : (errmsg as string);
}

/** What the servers said of time: a read can ask to see all that was done until then. */
export class ServerTimes {
  #latest: Document = {};

  /** Of the latest operation that is known. */
  get operation(): Bson | undefined {
    return this.#latest['operationTime'];
  }

  /** The latest time of the whole set, which each command passes on. */
  get cluster(): Bson | undefined {
    return this.#latest['$clusterTime'];
  }

  learn(answer: Document): void {
    if (numberOf(answer) > numberOf(this.#latest)) this.#latest = answer;
  }
}

function numberOf({ operationTime }: Document): bigint {
  return operationTime instanceof Opaque ? operationTime.bytes.readBigUInt64LE(0) : 0n;
}

export class MongoClient {
  readonly closed: Promise<void>;
  /** What the server said of itself when the connection was made. */
  readonly hello: Document;
  readonly times: ServerTimes;
  /** The logical session of this connection. Killing it aborts its commands and its open transaction. */
  readonly lsid: Document = { id: uuid() };
  readonly #messages: MessageClient;
  #txnNumber = 0n;

  private constructor(messages: MessageClient, hello: Document, times: ServerTimes) {
    this.#messages = messages;
    this.closed = messages.closed;
    this.hello = hello;
    this.times = times;
  }

  /** Several clients with the same `times` are one causally consistent session. */
  static open(
    address: Address,
    signal: AbortSignal,
    times: ServerTimes = new ServerTimes(),
  ): Promise<MongoClient> {
    return MessageClient.open(address, lengthOf, signal, async (messages) => {
      const hello = await ask(messages, { hello: 1, helloOk: true, $db: 'admin' });
      return new MongoClient(messages, hello, times);
    });
  }

  /**
   * The answer to a command. Rejects with a `MongoError` where the server refuses it, with another error where nobody
   * knows whether it was done, or whether that will last.
   */
  async ask(command: Document, $db: string): Promise<Document> {
    const $clusterTime = this.times.cluster;
    const answer = await ask(this.#messages, { ...command, lsid: this.lsid, $db, $clusterTime });
    this.times.learn(answer);
    return answer;
  }

  nextTxnNumber(): bigint {
    return ++this.#txnNumber;
  }

  close(): void {
    this.#messages.close();
  }
}

async function ask(messages: MessageClient, command: Document): Promise<Document> {
  const body = encodeBson(command);
  const head = Buffer.alloc(HEAD);
  head.writeInt32LE(HEAD + body.length, 0);
  head.writeInt32LE(OP_MSG, 12);
  messages.send(Buffer.concat([head, body]));
  const answer = decodeBson((await messages.next()).subarray(HEAD));
  // The command may have been applied without being replicated, whatever code this error or the response has.
  const unreplicated = answer['writeConcernError'] as Document | undefined;
  if (unreplicated !== undefined)
    throw new Error(`write concern not satisfied: ${describeError(unreplicated)}`);
  if (answer['ok'] !== 1) throw new MongoError(answer);
  return answer;
}

function lengthOf(bytes: Buffer): number | undefined {
  return bytes.length < 4 ? undefined : bytes.readInt32LE(0);
}
