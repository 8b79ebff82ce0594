/**
 * A minimal Maelstrom node library without dependencies. It reads messages from stdin, dispatches requests to handlers,
 * and sends RPCs to other nodes and services. Each program in this directory implements one or two workloads. To see
 * how a bug is detected, inject one by passing its name after `--`:
 *
 *     hermes maelstrom test -w broadcast --bin ./broadcast.ts --nemesis partition -- no-retry
 */
import { createInterface } from 'node:readline';

export interface Body {
  readonly type: string;
  readonly [field: string]: unknown;
}
/** The fields of a response, or a promise of them. */
type Reply = object | Promise<object>;
/** The handler for each request type. A thrown `NodeError` becomes an error response. */
export type Handlers = Readonly<Record<string, (body: Body, src: string) => Reply>>;

/** An error with a Maelstrom error code, such as 0 (timeout), 20 (key does not exist) or 22 (precondition failed). */
export class NodeError extends Error {
  readonly code: number;
  constructor(code: number, text: string) {
    super(text);
    this.code = code;
  }
}

export const bug = process.argv[2] ?? 'none';
export const node = { id: '', peers: [] as readonly string[] };

const pending = new Map<unknown, (response: Body) => void>();
let lastId = 0;

function send(dest: string, body: Body): void {
  process.stdout.write(`${JSON.stringify({ src: node.id, dest, body })}\n`);
}

/** Sends a request and resolves with the response, or with undefined on timeout. */
export function rpc(dest: string, body: Body, timeoutMs = 1000): Promise<Body | undefined> {
  const id = ++lastId;
  return new Promise((resolve) => {
    const end = (response?: Body): void => {
      clearTimeout(timer);
      pending.delete(id);
      resolve(response);
    };
    const timer = setTimeout(end, timeoutMs);
    pending.set(id, end);
    send(dest, { ...body, msg_id: id });
  });
}

/** Sends a request to the linearizable key-value service. Throws a `NodeError` on an error response or a timeout. */
export async function linKv(body: Body): Promise<Body> {
  const response = await rpc('lin-kv', body);
  if (response === undefined) throw new NodeError(0, 'lin-kv timed out');
  if (response.type === 'error')
    throw new NodeError(Number(response['code']), String(response['text']));
  return response;
}

export async function readOr<T>(key: string, fallback: T): Promise<T> {
  try {
    return (await linKv({ type: 'read', key }))['value'] as T;
  } catch (error) {
    if ((error as NodeError).code === 20) return fallback;
    throw error;
  }
}

/** Updates a value with compare-and-set, retrying if another node changed it first. */
export async function update<T>(key: string, fallback: T, next: (value: T) => T): Promise<void> {
  const from = await readOr(key, fallback);
  const to = next(structuredClone(from));
  if (bug === 'no-compare') {
    await linKv({ type: 'write', key, value: to });
    return;
  }
  try {
    await linKv({ type: 'cas', key, from, to, create_if_not_exists: true });
  } catch (error) {
    if ((error as NodeError).code !== 22) throw error;
    await update(key, fallback, next);
  }
}

/** Sends a message to every other node, retrying until each one acknowledges it. */
export function sendToPeers(body: Body): void {
  const deliver = async (dest: string): Promise<void> => {
    const response = await rpc(dest, body, 300);
    if (response === undefined && bug !== 'no-retry') await deliver(dest);
  };
  for (const dest of node.peers) void deliver(dest);
}

/** Starts handling messages from stdin. */
export function serve(handlers: Handlers): void {
  const allHandlers: Handlers = {
    init({ node_id: id, node_ids: ids }) {
      node.id = String(id);
      node.peers = (ids as string[]).filter((other) => other !== id);
      return {};
    },
    ...handlers,
  };
  createInterface({ input: process.stdin }).on('line', (line) => {
    const { src, body } = JSON.parse(line) as { src: string; body: Body };
    const onResponse = pending.get(body['in_reply_to']);
    if (onResponse !== undefined) onResponse(body);
    else if (body['in_reply_to'] === undefined) void respond(src, body);
  });

  async function respond(src: string, body: Body): Promise<void> {
    const reply = { in_reply_to: body['msg_id'] };
    try {
      const handler = allHandlers[body.type];
      if (handler === undefined) throw new NodeError(10, `unsupported request type: ${body.type}`);
      send(src, { ...(await handler(body, src)), ...reply, type: `${body.type}_ok` });
    } catch (error) {
      const { message: text } = error as Error;
      const code = error instanceof NodeError ? error.code : 13;
      send(src, { type: 'error', code, text, ...reply });
    }
  }
}
