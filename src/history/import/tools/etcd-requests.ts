/**
 * Parses the requests that etcd's robustness tests record. Each record is a Porcupine operation whose input and output
 * are the types `EtcdRequest` and `MaybeEtcdResponse` of etcd's package `tests/robustness/model`.
 */
import { isObject } from '../../../base/json.ts';
import type { Json } from '../../formats/record-sink.ts';

/** Thrown for a record that is malformed or has a request that is not supported. */
export class UnsupportedRequest extends Error {}

/** A key that a range returned. `value` is undefined if the request asked for keys only. */
export interface RangeEntry {
  readonly key: string;
  readonly value: string | undefined;
  readonly modRevision: number;
}

/** A read of the keys from `start` up to but excluding `end`, or only of `start` if `end` is empty. */
export interface RangeStep {
  readonly type: 'range';
  readonly start: string;
  readonly end: string;
  readonly entries: readonly RangeEntry[];
  /** Whether the request's limit may have cut off further keys after the last returned one. */
  readonly isPartial: boolean;
}

/**
 * One effect or observation of an etcd request. A `compare` step is a transaction condition that held. The lease ID "0"
 * means that a put has no lease.
 */
export type Step =
  | RangeStep
  | { readonly type: 'put'; readonly key: string; readonly value: string; readonly lease: string }
  | { readonly type: 'delete'; readonly key: string; readonly deleted: number | undefined }
  | { readonly type: 'compare'; readonly key: string; readonly modRevision: number }
  | { readonly type: 'revoke'; readonly lease: string };

export interface EtcdRequest {
  readonly client: number;
  /** The times of the request and the response in nanoseconds. `end` is NaN if the request is indeterminate. */
  readonly start: number;
  readonly end: number;
  /** The revision of the store in the response, or 0 if there was no response. */
  readonly revision: number;
  readonly steps: readonly Step[];
}

/** Parses one record of `operations.json`. Throws `UnsupportedRequest`. */
export function parseRequest(record: unknown): EtcdRequest {
  const json = asObject(record, 'the operation');
  const input = asObject(json['Input'], 'Input');
  const output = asObject(json['Output'], 'Output');
  // A request that failed may still have been persisted, at any later time.
  const succeeded = [output['Error'], output['ClientError'], output['Persisted']].every((x) => !x);
  const start = asInteger(json['Call'], 'Call');
  const end = succeeded ? asInteger(json['Return'], 'Return') : Number.NaN;
  if (end <= start)
    throw new UnsupportedRequest('the time "Return" must be later than the time "Call"');
  return {
    client: asInteger(json['ClientId'] ?? json['ClientID'], 'ClientId'),
    start,
    end,
    revision: succeeded ? asInteger(output['Revision'], 'Revision') : 0,
    steps: parseSteps(input, succeeded ? output : undefined),
  };
}

function parseSteps(input: Json, output: Json | undefined): Step[] {
  switch (input['Type']) {
    case 'range': {
      const range = asObject(input['Range'], 'Range');
      // A read at an explicit revision is not linearizable, so it says nothing about the current value.
      if (output === undefined || (range['Revision'] ?? 0) !== 0) return [];
      return [parseRange(range, asObject(output['Range'], 'Range'))];
    }
    case 'txn':
      return parseTxn(asObject(input['Txn'], 'Txn'), output && asObject(output['Txn'], 'Txn'));
    case 'leaseRevoke':
      return [{ type: 'revoke', lease: leaseId(asObject(input['LeaseRevoke'], 'LeaseRevoke')) }];
    case 'leaseGrant':
    case 'compact':
    case 'defragment':
      return [];
    default:
      throw new UnsupportedRequest(
        `the request type ${JSON.stringify(input['Type'])} is not supported`,
      );
  }
}

/** Parses a transaction, which is also how etcd records a single put or delete. */
function parseTxn(txn: Json, response: Json | undefined): Step[] {
  const list = (name: string): Json[] => asObjects(txn[name], name);
  // If a transaction has no response, either of its branches may have run, so the writes of both are included.
  if (response === undefined)
    return [...list('OperationsOnSuccess'), ...list('OperationsOnFailure')].flatMap((operation) =>
      parseOperation(operation, undefined),
    );
  const failed = response['Failure'] === true;
  const results = asObjects(response['Results'], 'Results');
  const compares = (failed ? [] : list('Conditions'))
    .filter((condition) => (condition['ExpectedVersion'] ?? 0) === 0)
    .map((condition): Step => ({
      type: 'compare',
      key: asString(condition['Key'], 'Key'),
      modRevision: asInteger(condition['ExpectedRevision'], 'ExpectedRevision'),
    }));
  const operations = list(failed ? 'OperationsOnFailure' : 'OperationsOnSuccess').flatMap(
    (operation, i) => parseOperation(operation, asObject(results[i], 'each entry of Results')),
  );
  return [...compares, ...operations];
}

function parseOperation(operation: Json, result: Json | undefined): Step[] {
  switch (operation['Type']) {
    case 'range-operation':
      return result === undefined
        ? []
        : [parseRange(asObject(operation['Range'], 'Range'), result)];
    case 'put-operation': {
      const put = asObject(operation['Put'], 'Put');
      return [
        {
          type: 'put',
          key: asString(put['Key'], 'Key'),
          value: parseValue(put),
          lease: leaseId(put),
        },
      ];
    }
    case 'delete-operation': {
      const key = asString(asObject(operation['Delete'], 'Delete')['Key'], 'Key');
      return [{ type: 'delete', key, deleted: result && asInteger(result['Deleted'], 'Deleted') }];
    }
    default:
      throw new UnsupportedRequest(
        `the operation type ${JSON.stringify(operation['Type'])} is not supported`,
      );
  }
}

function parseRange(range: Json, response: Json): RangeStep {
  const entries = asObjects(response['KVs'], 'KVs').map((entry) => ({
    key: asString(entry['Key'], 'Key'),
    value: range['KeysOnly'] === true ? undefined : parseValue(entry),
    modRevision: asInteger(entry['ModRevision'], 'ModRevision'),
  }));
  const start = asString(range['Start'], 'Start');
  const end = asString(range['End'], 'End');
  const limit = asInteger(range['Limit'] ?? 0, 'Limit');
  return { type: 'range', start, end, entries, isPartial: limit > 0 && entries.length >= limit };
}

/** etcd records values of at least this many bytes as a hash, except in the puts of a transaction. */
const HASHED_BYTES = 20;

/** Returns the value of a put or of a range entry. Long values are replaced with their hash, so that both forms match. */
function parseValue(holder: Json): string {
  const { Value: value = '', Hash: hash = 0 } = asObject(holder['Value'] ?? {}, 'Value');
  if (hash !== 0) return `value with hash ${asInteger(hash, 'Hash')}`;
  const bytes = Buffer.from(asString(value, 'Value'));
  return bytes.length < HASHED_BYTES ? (value as string) : `value with hash ${fnv1a(bytes)}`;
}

/** Computes the 32-bit FNV-1a hash. */
function fnv1a(bytes: Buffer): number {
  return bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x0100_0193), 0x811c_9dc5) >>> 0;
}

function leaseId({ LeaseID: id = 0 }: Json): string {
  return JSON.stringify(id);
}

function asObject(x: unknown, name: string): Json {
  return isObject(x) ? x : rejectField(name, 'an object');
}

/** Validates a list of objects. Null counts as an empty list, because Go serializes a nil slice that way. */
function asObjects(x: unknown, name: string): Json[] {
  const list = x ?? [];
  return Array.isArray(list) && list.every(isObject)
    ? list
    : rejectField(name, 'a list of objects');
}

function asString(x: unknown, name: string): string {
  return typeof x === 'string' ? x : rejectField(name, 'a string');
}

function asInteger(x: unknown, name: string): number {
  return Number.isSafeInteger(x) ? (x as number) : rejectField(name, 'an integer');
}

function rejectField(name: string, expected: string): never {
  throw new UnsupportedRequest(`expected ${name} to be ${expected}`);
}
