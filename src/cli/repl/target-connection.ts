/** Adapts a third-party target's client to the REPL, converting commands to operations and outcomes to replies. */
import { outcomeFromResponse, outcomeFromError } from '../../base/client-outcome.ts';
import type { Op, Outcome, Value } from '../../base/operation.ts';
import type { Client } from '../../cluster/target/client.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';
import type { Reply } from '../../cluster/wire/resp.ts';
import type { ReplConnection } from './session.ts';

const TIMEOUT_MS = 2_000;

export async function openTargetConnection(
  target: Target,
  node: NodeInfo,
): Promise<ReplConnection> {
  const client = await target.connect(node, AbortSignal.timeout(TIMEOUT_MS));
  return {
    closed: client.closed ?? new Promise(() => {}),
    close: () => void client.close().catch(() => {}),
    async request(args) {
      const words = args.map((each) => Buffer.from(each as Uint8Array).toString());
      // The REPL sends HERMES STATUS to render its prompt.
      if (words[0] === 'HERMES' && words[1] === 'STATUS') return bulk('{"state":"serving"}');
      const op = parseOperation(words);
      if (op !== undefined && target.operations.includes(op.f))
        return toReply(op, await invoke(client, op));
      const supported = target.operations.filter((f) => f in USAGES).map((f) => USAGES[f]);
      return failed(
        `${target.name} does not support this operation. It supports: ${supported.join(', ')}`,
      );
    },
  };
}

/** The usage of each operation that the REPL offers. */
const USAGES: Readonly<Record<string, string>> = {
  read: 'read KEY',
  write: 'write KEY VALUE',
  cas: 'cas KEY OLD NEW',
  add: 'incrby KEY N',
  append: 'append KEY VALUE',
};

/** Parses a command whose keys and values are integers. Returns undefined for any other command. */
function parseOperation([command = '', ...rest]: readonly string[]): Op | undefined {
  const numbers = rest.map((word) => (/^-?\d+$/.test(word) ? Number(word) : Number.NaN));
  const [key = Number.NaN, value = Number.NaN] = numbers;
  const name = command.toUpperCase();
  if (name === 'GET') return Number.isNaN(key) ? undefined : { f: 'read', key, value: null };
  if (Number.isNaN(key + value)) return undefined;
  if (name === 'INCRBY') return { f: 'add', key, value };
  if (name === 'APPEND') return { f: 'append', key, value };
  if (name !== 'SET') return undefined;
  if (rest[2] === 'NX') return { f: 'cas', key, value: [null, value] };
  if (rest[2] === 'IFEQ') return { f: 'cas', key, value: [numbers[3] ?? null, value] };
  return { f: 'write', key, value };
}

function invoke(client: Client, op: Op): Promise<Outcome> {
  return client.invoke(op, AbortSignal.timeout(TIMEOUT_MS)).then(
    (response) => outcomeFromResponse(op, response),
    (error: unknown) => outcomeFromError(op, error),
  );
}

function toReply({ f, value }: Op, outcome: Outcome): Reply {
  if (outcome.type === 'info') return failed(`${outcome.error}; the outcome is indeterminate`);
  if (outcome.type === 'fail') return failed(outcome.error);
  if (f === 'read') return valueReply(outcome.value);
  // The REPL expects a compare-and-set to return the previous value, which on success is the expected one.
  if (f === 'cas') return valueReply((value as readonly Value[])[0] ?? null);
  return outcome.result === undefined ? { type: 'simple', text: 'OK' } : valueReply(outcome.result);
}

function valueReply(value: Value): Reply {
  if (value === null) return { type: 'null' };
  if (Array.isArray(value)) return { type: 'array', items: value.map(valueReply) };
  return bulk(typeof value === 'string' ? value : JSON.stringify(value));
}

function bulk(text: string): Reply {
  return { type: 'bulk', value: Buffer.from(text) };
}

function failed(message: string): Reply {
  return { type: 'error', code: 'ERR', message };
}
