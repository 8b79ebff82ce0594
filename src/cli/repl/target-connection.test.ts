import { expect, test } from 'vitest';
import { Definite, type Op, type Value } from '../../base/operation.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';
import { replyText } from './reply-text.ts';
import { ReplSession } from './session.ts';
import { openTargetConnection } from './target-connection.ts';

/** Returns a single-node store of numbers. */
function storeTarget(): Target {
  const values = new Map<number, Value>();
  const invoke = async ({ f, key, value }: Op): Promise<Value> => {
    const present = values.get(key) ?? null;
    if (f === 'read') return present;
    const [expected, next] = f === 'cas' ? (value as readonly Value[]) : [present, value];
    if (expected !== present) throw new Definite('mismatch');
    if (next === 13) throw new Error('timeout');
    values.set(key, next ?? null);
    return value;
  };
  return {
    name: 'store',
    operations: ['read', 'write', 'cas', 'txn'],
    ready: async () => {},
    connect: async () => ({ invoke, close: async () => {} }),
  };
}

test("translates REPL commands to the target's operations", async () => {
  const out: string[] = [];
  const target = storeTarget();
  const host = {
    nodes: ['n1'],
    open: () => openTargetConnection(target, {} as NodeInfo),
    cluster: async () => {},
    out: (text: string) => void out.push(text),
  };
  const session = new ReplSession(host, 'n1');
  expect(await session.prompt()).toBe('n1> ');
  for (const line of ['r 1', 'w 1 5', 'c 1 5 6', 'c 1 5 7', 'c 2 nil 8', 'r 1', 'w 1 13', 'w a 1'])
    await session.execute(line);
  expect(out).toEqual([
    '(nil)',
    'OK',
    'OK',
    '(error) ERR mismatch',
    'OK',
    '"6"',
    '(error) ERR timeout; the outcome is indeterminate',
    '(error) ERR store does not support this operation. It supports: read KEY, write KEY VALUE, cas KEY OLD NEW',
  ]);
});

test('shows lists element by element', async () => {
  const list = {
    ...storeTarget(),
    connect: async () => ({ invoke: async () => [7, 8], close: async () => {} }),
  };
  const line = await openTargetConnection(list, {} as NodeInfo);
  expect(replyText(await line.request(['GET', '1']))).toBe('1) "7"\n2) "8"');
});

test.each([
  ['set 2 2 nx', 'OK'],
  ['set 1 2 nx', 'mismatch'],
  ['set 1 2 ifeq 3', 'mismatch'],
  ['SET 1 2 XX', 'does not support'],
  ['SET 2 2 NX EX 5', 'does not support'],
  ['SET 1 2 IFEQ', 'does not support'],
  ['GET 1 2', 'does not support'],
])('ignores no option of %s', async (command, reply) => {
  const connection = await openTargetConnection(storeTarget(), {} as NodeInfo);
  await connection.request(['SET', '1', '1']);
  expect(replyText(await connection.request(command.split(' ')))).toContain(reply);
  expect(replyText(await connection.request(['GET', '1']))).toBe('"1"');
});
