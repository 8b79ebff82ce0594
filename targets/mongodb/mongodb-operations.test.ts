import { describe, expect, test } from 'vitest';
import { outcomeFromResponse, outcomeFromError } from '../../src/base/client-outcome.ts';
import type { Op, Outcome } from '../../src/base/operation.ts';
import { type Document, MongoError, ServerTimes } from './mongodb-client.ts';
import { type Concerns, invokeMongo } from './mongodb-operations.ts';

const STRICT: Concerns = {
  database: 'd',
  collection: 'kv',
  run: 'r',
  read: 'linearizable',
  write: 'majority',
};
const CHANGED = { value: null, lastErrorObject: { n: 1 } };
const TRANSIENT = ['TransientTransactionError'];

/** A mock server that responds by command name and records the commands. */
function server(responses: Readonly<Record<string, Document | Error>> = {}) {
  const requests: Document[] = [];
  return {
    asked: requests,
    closed: false,
    nextTxnNumber: () => 7n,
    times: new ServerTimes(),
    async runCommand(command: Document): Promise<Document> {
      requests.push(command);
      const response = responses[Object.keys(command)[0] as string] ?? CHANGED;
      if (response instanceof Error) throw response;
      return response;
    },
    close() {
      this.closed = true;
    },
  };
}

function found(...firstBatch: Document[]): Document {
  return { cursor: { firstBatch } };
}

function send(client: ReturnType<typeof server>, op: Op, concerns = STRICT): Promise<Outcome> {
  return invokeMongo(client, concerns, op).then(
    (value) => outcomeFromResponse(op, value),
    (error: unknown) => outcomeFromError(op, error),
  );
}

const read: Op = { f: 'read', key: 1, value: null };
const write: Op = { f: 'write', key: 1, value: 5 };
const txn: Op = {
  f: 'txn',
  key: 0,
  value: [
    ['r', 3, null],
    ['append', 4, 2],
  ],
};

test('stores each key as a document that is absent until written', async () => {
  expect(await send(server({ find: found() }), read)).toEqual({ type: 'ok', value: null });
  expect(await send(server({ find: found({ value: 7 }) }), read)).toMatchObject({ value: 7 });
  expect(await send(server({ find: found({ value: [7, 9] }) }), read)).toMatchObject({
    value: [7, 9],
  });
});

test('sends the configured read and write concerns', async () => {
  const client = server({ find: found() });
  await send(client, read);
  await send(client, write);
  await send(client, write, { ...STRICT, write: 1 });
  expect(client.asked).toMatchObject([
    { readConcern: { level: 'linearizable' } },
    { writeConcern: { w: 'majority' } },
    { writeConcern: { w: 1 } },
  ]);
});

test('returns the old value for getset, the sum for add and nothing for append', async () => {
  const client = server({ findAndModify: { ...CHANGED, value: { value: 3 } } });
  expect(await send(client, { ...write, f: 'getset' })).toEqual({
    type: 'ok',
    value: 5,
    result: 3,
  });
  expect(await send(client, { ...write, f: 'add' })).toEqual({ type: 'ok', value: 5, result: 3 });
  expect(await send(client, { ...write, f: 'append' })).toEqual({ type: 'ok', value: 5 });
});

test('changes nothing if a compare-and-set finds another value', async () => {
  const cas: Op = { f: 'cas', key: 1, value: [1, 2] };
  const client = server({ findAndModify: { value: null, lastErrorObject: { n: 0 } } });
  expect(await send(client, cas)).toEqual({ type: 'fail', error: 'mismatch' });
  expect(client.asked[0]).toMatchObject({ query: { value: 1 }, upsert: false });
  const there = server({ findAndModify: new MongoError({ errmsg: 'duplicate', code: 11_000 }) });
  expect(await send(there, { ...cas, value: [null, 2] })).toEqual({
    type: 'fail',
    error: 'mismatch',
  });
  expect(there.asked[0]).toMatchObject({ query: { value: null }, upsert: true });
});

test('runs a txn as one transaction and returns its reads', async () => {
  const client = server({ find: found({ value: [1] }) });
  expect(await send(client, txn)).toEqual({
    type: 'ok',
    value: [
      ['r', 3, [1]],
      ['append', 4, 2],
    ],
  });
  const [first, second, commit] = client.asked;
  expect(first).toMatchObject({ startTransaction: true, readConcern: { level: 'snapshot' } });
  expect(second).not.toHaveProperty('startTransaction');
  expect(commit).toMatchObject({ commitTransaction: 1, writeConcern: { w: 'majority' } });
  expect(client.asked.map(({ txnNumber }) => txnNumber)).toEqual([7n, 7n, 7n]);
});

describe('errors', () => {
  const lost = new Error('connection lost: reset');
  const failure = (code: number, errorLabels: string[] = []): MongoError =>
    new MongoError({ errmsg: 'text', codeName: 'Name', code, errorLabels });
  const text = 'Name: text';
  const atCommit = 'commitTransaction failed:';
  test.each([
    ['a lost write is indeterminate', write, { findAndModify: lost }, 'info', lost.message],
    ['so is an interrupted one', write, { findAndModify: failure(11_602) }, 'info', text],
    ['a secondary rejects a write', write, { findAndModify: failure(10_107) }, 'unavailable', text],
    [
      'any error before the commit is definite',
      txn,
      { findAndModify: lost },
      'unavailable',
      lost.message,
    ],
    ['a write conflict', txn, { findAndModify: failure(112, TRANSIENT) }, 'fail', 'conflict'],
    [
      'a transient commit error is definite',
      txn,
      { commitTransaction: failure(251, TRANSIENT) },
      'fail',
      text,
    ],
    [
      'a lost commit is indeterminate',
      txn,
      { commitTransaction: lost },
      'info',
      `${atCommit} ${lost.message}`,
    ],
    [
      'so is one without the label',
      txn,
      { commitTransaction: failure(10_107) },
      'info',
      `${atCommit} ${text}`,
    ],
  ] as const)('%s', async (_, op, responses, type, error) => {
    const client = server({ find: found(), ...responses });
    const outcome = type === 'unavailable' ? { type: 'fail', unavailable: true } : { type };
    expect(await send(client, op)).toEqual({ ...outcome, error });
    expect(client.closed).toBe(type === 'unavailable' && error === text);
  });
});
