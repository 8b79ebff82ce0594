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
        return toReply(op, await invoke(client, op), words.at(-1)?.toUpperCase() === 'GET');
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
function parseOperation(words: readonly string[]): Op | undefined {
  const isInteger = (word: string): boolean =>
    /^-?\d+$/.test(word) && Number.isSafeInteger(Number(word));
  const [key = 0, value = 0, expected = null] = words.filter(isInteger).map(Number);
  // The whole command must match, because an ignored option such as XX would change its meaning.
  const shape = words.map((word) => (isInteger(word) ? 'n' : word.toUpperCase())).join(' ');
  if (shape === 'GET n') return { f: 'read', key, value: null };
  if (shape === 'INCRBY n n') return { f: 'add', key, value };
  if (shape === 'APPEND n n') return { f: 'append', key, value };
  if (shape === 'SET n n') return { f: 'write', key, value };
  const isConditional = /^SET n n (?:NX|IFEQ n)(?: GET)?$/.test(shape);
  return isConditional ? { f: 'cas', key, value: [expected, value] } : undefined;
}

function invoke(client: Client, op: Op): Promise<Outcome> {
  return client.invoke(op, AbortSignal.timeout(TIMEOUT_MS)).then(
    (response) => outcomeFromResponse(op, response),
    (error: unknown) => outcomeFromError(op, error),
  );
}

function toReply({ f, value }: Op, outcome: Outcome, returnsPrevious: boolean): Reply {
  if (outcome.type === 'info') return failed(`${outcome.error}; the outcome is indeterminate`);
  if (outcome.type === 'fail') return failed(outcome.error);
  if (f === 'read') return valueReply(outcome.value);
  // After a successful compare-and-set, the previous value is the expected one.
  if (returnsPrevious) return valueReply((value as readonly Value[])[0] ?? null);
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
