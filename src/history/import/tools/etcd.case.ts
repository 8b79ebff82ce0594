/** Builds the records and directories of etcd robustness reports for tests. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Json } from '../../formats/record-sink.ts';

/** The request and response of one recorded operation. */
export type Exchange = readonly [input: Json, output: Json];
/** A key that a range returns, with its value and modification revision. */
export type Entry = readonly [key: string, value: string | { Hash: number }, modRevision: number];

function request(type: string, body: Json): Json {
  return { Type: type, LeaseGrant: null, LeaseRevoke: null, Range: null, Txn: null, ...body };
}

function response(revision: number, body: Json = {}): Json {
  return { Txn: null, Range: null, ClientError: '', Revision: revision, Error: '', ...body };
}

/** Returns a range request for the key `start`, unless `options` sets `End`. */
export function range(
  start: string,
  entries: readonly Entry[],
  options: Json = {},
  revision = 9,
): Exchange {
  const KVs = entries.map(([Key, value, ModRevision]) => ({
    Key,
    Value: typeof value === 'string' ? { Value: value } : value,
    ModRevision,
  }));
  return [
    request('range', { Range: { Start: start, End: '', Limit: 0, Revision: 0, ...options } }),
    response(revision, { Range: { KVs, Count: KVs.length } }),
  ];
}

export function putOperation(key: string, value: string, lease = 0): Json {
  return { Type: 'put-operation', Put: { Key: key, Value: { Value: value }, LeaseID: lease } };
}

/** Returns a transaction with the given request fields. Its conditions hold unless `result` sets `Failure`. */
export function txn(revision: number, fields: Json, result: Json = {}): Exchange {
  return [
    request('txn', {
      Txn: { Conditions: null, OperationsOnSuccess: null, OperationsOnFailure: null, ...fields },
    }),
    response(revision, { Txn: { Failure: false, Results: [{}], ...result } }),
  ];
}

export function put(key: string, value: string, revision: number, lease = 0): Exchange {
  return txn(revision, { OperationsOnSuccess: [putOperation(key, value, lease)] });
}

export function remove(key: string, deleted: number, revision: number): Exchange {
  const operation = { Type: 'delete-operation', Delete: { Key: key } };
  return txn(revision, { OperationsOnSuccess: [operation] }, { Results: [{ Deleted: deleted }] });
}

export function revoke(lease: number, revision: number): Exchange {
  return [request('leaseRevoke', { LeaseRevoke: { LeaseID: lease } }), response(revision)];
}

export function timedOut([input]: Exchange): Exchange {
  return [input, response(0, { Error: 'context deadline exceeded' })];
}

/** Returns the `operations.json` of two clients that take turns, after a first read that finds the store empty. */
export function operationFiles(exchanges: readonly Exchange[]): string[] {
  const records = [range('a', [], {}, 1), ...exchanges].map(([Input, Output], i) => {
    const record = { ClientId: i % 2, Input, Call: 10 * i + 1, Output, Return: 10 * i + 5 };
    return `${JSON.stringify(record, undefined, 2)}\n`;
  });
  return [0, 1].map((client) => records.filter((_, i) => i % 2 === client).join(''));
}

/** Writes a report with one client per file into a new directory below `parent`, and returns that directory. */
export function writeReport(parent: string, files: readonly (string | Buffer)[]): string {
  const report = mkdtempSync(join(parent, 'report-'));
  for (const [i, text] of files.entries()) {
    mkdirSync(join(report, `client-${i + 1}`));
    writeFileSync(join(report, `client-${i + 1}`, 'operations.json'), text);
  }
  return report;
}
