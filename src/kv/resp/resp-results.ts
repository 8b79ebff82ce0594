/** Writes state machine results as RESP replies. */
import type { Writer } from '../../base/bytes.ts';
import type { Bytes, Result } from '../../base/operation.ts';
import { isCollection, readKind } from '../codec/value-kind.ts';
import {
  executeCommand,
  type CollectionCommand,
  openEntries,
  WRONG_TYPE_REPLY,
} from './collections/collections.ts';
import { writeCollectionReply, writeEditReply } from './collections/replies.ts';
import type { Reply, RespVersion } from '../../cluster/wire/resp.ts';
import {
  writeArray,
  writeBulk,
  writeError,
  writeInteger,
  writeNull,
  writeOk,
  writeReply,
  writeSimple,
} from './resp-write.ts';

/** Writes the reply to a request that consists of one command. */
export type WriteResult = (w: Writer, result: Result, version: RespVersion) => void;
/** Writes the reply to a request that was split into several commands. */
export type WriteResults = (w: Writer, results: readonly Result[], version: RespVersion) => void;

/**
 * Writes an error result as a RESP error. Any other kind of result indicates a bug in the state machine and is reported
 * as UNKNOWN.
 */
function writeErrorResult(w: Writer, result: Result): void {
  if (result.type !== 'error')
    return writeError(w, `UNKNOWN unexpected result of type ${result.type}`);
  writeError(w, result.message === '' ? result.code : `${result.code} ${result.message}`);
}

export const asDone: WriteResult = (w, result, version) => {
  if (result.type === 'done' || result.type === 'value') writeOk(w);
  else if (result.type === 'mismatch') writeNull(w, version);
  else writeErrorResult(w, result);
};

export const asString: WriteResult = (w, result, version) => {
  if (result.type !== 'value' && result.type !== 'mismatch') return writeErrorResult(w, result);
  const value = result.type === 'value' ? result.value : result.observed;
  if (value === null) writeNull(w, version);
  else if (isCollection(value)) writeReply(w, WRONG_TYPE_REPLY, version);
  else writeBulk(w, value);
};

export const asInteger: WriteResult = (w, result) => {
  if (result.type === 'integer') writeInteger(w, result.value);
  else writeErrorResult(w, result);
};

/** Unlike Valkey's `DELIFEQ`, Redis's `DELEX` does not report a collection as WRONGTYPE. */
export const asDelexReply: WriteResult = (w, result, version) => {
  if (result.type === 'error' && result.code === 'WRONGTYPE')
    writeError(w, 'ERR Key should be of string type if conditions are specified');
  else asInteger(w, result, version);
};

export const asFlag: WriteResult = (w, result) => {
  if (result.type === 'value' || result.type === 'done') writeInteger(w, 1);
  else if (result.type === 'mismatch') writeInteger(w, 0);
  else writeErrorResult(w, result);
};

type WriteValue = (w: Writer, value: Bytes | null, version: RespVersion) => void;

/** Creates a writer that derives the reply from the value that was read, which is null for an absent key. */
function fromValue(write: WriteValue): WriteResult {
  return (w, result, version) => {
    if (result.type === 'value') write(w, result.value, version);
    else writeErrorResult(w, result);
  };
}

/**
 * Creates a reply writer for a command that reads a string. It replies with WRONGTYPE if the key holds a collection.
 */
function fromString(write: WriteValue): WriteResult {
  return fromValue((w, value, version) => {
    if (isCollection(value)) writeReply(w, WRONG_TYPE_REPLY, version);
    else write(w, value, version);
  });
}

/** Creates a writer that runs a read-only collection command on the value. */
export function asCollection(command: CollectionCommand, args: readonly Bytes[]): WriteResult {
  return fromValue((w, value, version) => {
    const entries = openEntries(command.kind, value);
    const reply = entries && executeCommand(command, entries, args, { version, nowMs: 0, seed: 0 });
    writeCollectionReply(w, reply ?? WRONG_TYPE_REPLY, { command, args, version });
  });
}

/** Creates a writer for the result of a collection update, which is already encoded in RESP. */
export function asEditReply(name: string, packedEdit: Bytes): WriteResult {
  return fromValue((w, reply) => writeEditReply(w, reply as Bytes, name, packedEdit));
}

export const asLength = fromString((w, value) => writeInteger(w, value?.length ?? 0));
export const asDump = fromValue((w, value, version) =>
  value === null ? writeNull(w, version) : writeBulk(w, value),
);
export const asType = fromValue((w, value) =>
  writeSimple(w, value === null ? 'none' : (readKind(value) ?? 'string')),
);
/** Writes the reply to TTL or PTTL: −1 because keys never expire, or −2 for an absent key. */
export const asNoExpiry = fromValue((w, value) => writeInteger(w, value === null ? -2 : -1));

/** Replies with the bytes from `start` to `end` inclusive. Negative indexes count from the end, and stop at the first byte. */
export function asRange(start: number, end: number): WriteResult {
  return fromString((w, value) => {
    const bytes = value ?? new Uint8Array();
    const resolveIndex = (at: number): number => Math.max(0, at < 0 ? at + bytes.length : at);
    const endsBeforeStart = start < 0 && end < start;
    writeBulk(
      w,
      endsBeforeStart
        ? new Uint8Array()
        : bytes.subarray(resolveIndex(start), resolveIndex(end) + 1),
    );
  });
}

export const asStrings: WriteResults = (w, results, version) => {
  const firstError = results.find((r) => r.type === 'error');
  if (firstError !== undefined) return writeErrorResult(w, firstError);
  writeArray(w, results.length);
  for (const result of results) {
    if (result.type === 'value' && isCollection(result.value)) writeNull(w, version);
    else asString(w, result, version);
  }
};

/** Creates a writer that derives the reply from the values of several reads, unless one has failed. */
export function asReply(build: (values: readonly (Bytes | null)[]) => Reply): WriteResults {
  return (w, results, version) => {
    const firstError = results.find((r) => r.type === 'error');
    if (firstError !== undefined) return writeErrorResult(w, firstError);
    writeReply(w, build(results.map((r) => (r.type === 'value' ? r.value : null))), version);
  };
}

export const asPresentCount: WriteResults = (w, results) => {
  const firstError = results.find((r) => r.type === 'error');
  if (firstError !== undefined) return writeErrorResult(w, firstError);
  writeInteger(w, results.filter((r) => r.type === 'value' && r.value !== null).length);
};

export const asSum: WriteResults = (w, results) => {
  if (writePartialFailure(w, results)) return;
  writeInteger(
    w,
    results.reduce((sum, r) => sum + (r.type === 'integer' ? r.value : 0n), 0n),
  );
};

export const asOkIfAllDone: WriteResults = (w, results) => {
  if (!writePartialFailure(w, results)) writeOk(w);
};

/**
 * Writes the error for a multi-key update in which some keys failed. The failure is definite only if all did, so a
 * partial failure is reported as UNKNOWN. Returns false if none failed.
 */
function writePartialFailure(w: Writer, results: readonly Result[]): boolean {
  const errors = results.filter((r) => r.type === 'error');
  const first = errors.find((r) => r.code === 'UNKNOWN') ?? errors[0];
  if (first === undefined) return false;
  if (errors.length === results.length) writeErrorResult(w, first);
  else
    writeError(
      w,
      `UNKNOWN ${results.length - errors.length} of ${results.length} keys were updated before an error: ${first.code} ${first.message}`,
    );
  return true;
}
