/** Implements the operations with the JetStream API. Every value is stored as JSON. */
import type { MsgHdrs, NatsConnection } from '@nats-io/transport-node';
import { Definite, type Op, Unavailable, type Value } from '../../src/cluster/target-api.ts';
import { asDefinite } from '../shared/as-definite.ts';
import { decodeValue } from '../shared/decode-value.ts';
import { reserveSpace } from './capacity.ts';
import { hasCode, request, REQUEST_TIMEOUT_MS, requestJson } from './connection.ts';
import { describeConsumer, QUEUE_KEY, type Stream, type Streams } from './streams.ts';

export interface Context {
  readonly connection: NatsConnection;
  readonly streams: Streams;
  /** Whether reads use direct gets, which any replica may serve. */
  readonly direct: boolean;
}

type Entry = readonly [sequence: number, value: Value];

/** A poll fetches its messages one at a time, so it returns what it has after this time. */
const POLL_MS = 200;
/** A write may wait for a disk or an election, so only the client's own timeout ends it. */
const PUBLISH_TIMEOUT_MS = 60_000;
/** The statuses with which a consumer or a direct get reports that it has no message. */
const NO_MESSAGE: readonly unknown[] = [404, 408];

export async function invoke(context: Context, op: Op, signal: AbortSignal): Promise<Value | void> {
  const { bucket, log, queue } = context.streams;
  switch (op.f) {
    case 'read':
      return (await getLast(context, op.key).catch(asDefinite))?.[1] ?? null;
    case 'write':
      await publish(context, bucket, op);
      return undefined;
    case 'cas':
      return compareAndSet(context, op);
    case 'send':
      return publish(context, log, op);
    case 'poll':
      return poll(context, op).catch(asDefinite);
    case 'enqueue':
      await publish(context, queue, op);
      return undefined;
    case 'dequeue':
      return dequeue(context, op, signal).catch(asDefinite);
    default:
      throw new Definite(`NATS does not support ${op.f}`);
  }
}

/** Returns the sequence number that the stream assigned to the message. */
async function publish(
  { connection }: Context,
  { name, prefix }: Stream,
  op: Op,
  headers?: MsgHdrs,
): Promise<number> {
  const subject = `${prefix}.${op.key}`;
  reserveSpace(name, subject, op);
  const options = { timeout: PUBLISH_TIMEOUT_MS, ...(headers && { headers }) };
  return (await requestJson<{ seq: number }>(connection, subject, op.value, options)).seq;
}

/** Reads the key, and writes it on condition that its revision has not changed. */
async function compareAndSet(context: Context, op: Op): Promise<void> {
  const [expected, next] = op.value as readonly [Value, Value];
  const [revision, value] = (await getLast(context, op.key).catch(asDefinite)) ?? [0, null];
  if (JSON.stringify(value) !== JSON.stringify(expected)) throw new Definite('mismatch');
  const headers = (await import('./driver.ts')).headers();
  headers.set('Nats-Expected-Last-Subject-Sequence', String(revision));
  await publish(context, context.streams.bucket, { ...op, value: next }, headers).catch(
    (error: unknown) => {
      // NATS's Go client reports both codes as a revision mismatch, so applications rely on both being definite.
      const isConflict = hasCode(error, 'wrongLastSequence') || hasCode(error, 'concurrentWrite');
      throw isConflict ? new Definite('conflict') : error;
    },
  );
}

async function poll(context: Context, { key, value: offset }: Op): Promise<Entry[]> {
  const { log } = context.streams;
  const entries: Entry[] = [];
  const deadline = performance.now() + POLL_MS;
  do {
    const seq = Math.max(1, offset as number, (entries.at(-1)?.[0] ?? 0) + 1);
    const query = { seq, next_by_subj: `${log.prefix}.${key}` };
    const entry = await getMessage(context, log, query).catch(ignoreLostStream);
    if (entry === undefined) break;
    entries.push(entry);
  } while (performance.now() < deadline);
  return entries;
}

/**
 * Acknowledges an element only if it is about to be recorded. A dequeue that fails therefore removes nothing, and an
 * acknowledgement that is lost causes only a redelivery.
 */
async function dequeue(context: Context, { final }: Op, signal: AbortSignal): Promise<Value> {
  const { connection, streams } = context;
  const subject = `$JS.API.CONSUMER.MSG.NEXT.${streams.queue.name}.${streams.consumer}`;
  const { deadline } = await import('./driver.ts');
  // A delivery keeps its original subject, so it needs an inbox of its own. The driver never settles such a request if
  // the connection closes.
  const pull = request(connection, subject, { batch: 1, no_wait: true }, { noMux: true });
  const message = await deadline(pull, REQUEST_TIMEOUT_MS);
  if (message.data.length > 0) {
    signal.throwIfAborted();
    message.respond('+ACK');
    return decodeValue(message.string());
  }
  if (!NO_MESSAGE.includes(message.headers?.code)) throw new Error(message.headers?.description);
  if (final === true) await requireEmpty(context);
  return null;
}

/** The consumer learns of new messages asynchronously, so the stream is asked about those that it has not delivered. */
async function requireEmpty(context: Context): Promise<void> {
  const { queue } = context.streams;
  const { delivered, num_ack_pending } = await describeConsumer(
    context.connection,
    context.streams,
  );
  if (num_ack_pending > 0) throw new Unavailable('a delivery awaits its acknowledgement');
  const query = { seq: delivered.stream_seq + 1, next_by_subj: `${queue.prefix}.${QUEUE_KEY}` };
  if ((await getMessage({ ...context, direct: false }, queue, query)) !== undefined)
    throw new Unavailable('an element awaits delivery');
}

/** A stream that no longer exists has lost its messages. The final reads first wait for it to reappear. */
function ignoreLostStream(error: unknown): undefined {
  if (!hasCode(error, 'noStream')) throw error;
}

function getLast(context: Context, key: number): Promise<Entry | undefined> {
  const { bucket } = context.streams;
  return getMessage(context, bucket, { last_by_subj: `${bucket.prefix}.${key}` });
}

async function getMessage(
  { connection, direct }: Context,
  { name }: Stream,
  query: object,
): Promise<Entry | undefined> {
  if (direct) return getDirectly(connection, name, query);
  try {
    type Response = { readonly message: { readonly seq: number; readonly data?: string } };
    const { message } = await requestJson<Response>(
      connection,
      `$JS.API.STREAM.MSG.GET.${name}`,
      query,
    );
    return [message.seq, decodeValue(Buffer.from(message.data ?? '', 'base64').toString())];
  } catch (error) {
    if (hasCode(error, 'noMessage')) return undefined;
    throw error;
  }
}

/** Sends a direct get. `path` is the name of the stream, followed by a subject if there is no `query`. */
export async function getDirectly(
  connection: NatsConnection,
  path: string,
  query?: object,
): Promise<Entry | undefined> {
  const message = await request(connection, `$JS.API.DIRECT.GET.${path}`, query);
  const { headers } = message;
  if (headers?.code === 404) return undefined;
  if (headers?.has('Nats-Sequence') !== true) throw new Error(headers?.description);
  return [Number(headers.get('Nats-Sequence')), decodeValue(message.string())];
}
