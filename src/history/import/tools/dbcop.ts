/**
 * Reads the JSON histories of the isolation checker dbcop: a list of sessions, each a list of transactions, either
 * alone or in the `data` field of an object with the parameters of the run.
 */
import { parseJson } from '../../exact-numbers.ts';
import { isObject } from '../../../base/json.ts';
import type { Json, RecordSink } from '../../formats/record-sink.ts';
import { type Access, type SessionTxn, recordSessions } from './sessions.ts';

/** Matches the start of a list of sessions up to the first field of its first transaction. */
const SESSION_LIST_START =
  /(?:^|"data"\s*:)\s*\[\s*(?:\[\s*\]\s*,\s*)*\[\s*\{\s*"(?:events|committed)"\s*:/;

/** Returns whether a file that starts with this text is a dbcop history in JSON. */
export function isDbcop(prefix: string): boolean {
  return (
    SESSION_LIST_START.test(prefix) && /"(?:committed|variable)"\s*:|\[\s*"[rw]"\s*,/.test(prefix)
  );
}

/** Parses the whole text of a dbcop history, and returns the fields beside its sessions. */
export function readDbcop(text: string, sink: RecordSink): [name: string, json: unknown][] {
  const { sessions, outer } = parseDocument(text, sink);
  const txns = sessions.flatMap((session, s) =>
    session.map((txn, t): SessionTxn => {
      const reject = (expected: string, found: unknown): never =>
        sink.reject(
          `in transaction ${t + 1} of session ${s + 1}, expected dbcop's ${expected}.`,
          JSON.stringify(found),
          1,
        );
      const { events, committed } = isObject(txn) ? txn : {};
      if (!Array.isArray(events) || typeof committed !== 'boolean')
        return reject('{"events": […], "committed": true or false}', txn);
      const accesses = events.map(
        (event) =>
          parseAccess(event) ??
          reject('{"Read": {"variable": …, "version": …}} or the same with "Write"', event),
      );
      // Sessions are numbered from 1, as they are in dbcop's own output.
      return { session: s + 1, committed, accesses, text: '', line: 1 };
    }),
  );
  recordSessions(txns, 'dbcop', sink);
  // The sessions already start from 0, which they show as nil.
  return Object.entries(outer).filter(([, x]) => x !== 0);
}

function parseDocument(text: string, sink: RecordSink): { sessions: unknown[][]; outer: Json } {
  let json: unknown;
  try {
    json = parseJson(text);
  } catch (error) {
    return sink.reject(`invalid JSON: ${(error as Error).message}.`, text, 1);
  }
  const { data: sessions, ...outer } = isObject(json) ? json : { data: json };
  if (Array.isArray(sessions) && sessions.every(Array.isArray)) return { sessions, outer };
  return sink.reject("expected dbcop's list of sessions, each a list of transactions.", text, 1);
}

/** Parses `{"Read": {"variable": 0, "version": 1}}` or its compact form `["r", 0, 1]`, and likewise a write. */
function parseAccess(event: unknown): Access | undefined {
  const [f, key, version = null] = Array.isArray(event) ? event : toCompactForm(event);
  if ((f !== 'r' && f !== 'w') || !isScalar(key)) return undefined;
  return isScalar(version) || (f === 'r' && version === null) ? [f, key, version] : undefined;
}

function toCompactForm(event: unknown): readonly unknown[] {
  const { Read: read, Write: write } = isObject(event) ? event : {};
  const fields = read ?? write;
  if (!isObject(fields) || (read !== undefined && write !== undefined)) return [];
  // A further field may hold the version, which would otherwise count as the initial one.
  if (!('version' in fields) && Object.keys(fields).length > 1) return [];
  return [read === undefined ? 'w' : 'r', fields['variable'], fields['version']];
}

function isScalar(x: unknown): x is number | string {
  return typeof x === 'string' || Number.isSafeInteger(x);
}
