/**
 * Option X5: a waiting read returns the first version that is validated among those that its node has held since
 * the read arrived, even if that version has been superseded. Every update that completed before the read arrived has at
 * most that timestamp, and every member has held it, so the read is linearized directly after its update.
 */
import { emitRead, respond } from './responses.ts';
import { dropReads } from './queue.ts';
import { type Core, type KeyRecord, type Request, isOperational, touch } from './state.ts';
import { type Ts, copyTs } from './timestamp.ts';

/** A version may never be validated, so a read that this many updates have overtaken claims the key. */
export const MAX_SUPERSEDED_VERSIONS = 8;

/** Keeps the key's version for the reads that are waiting. It must be called before the version is replaced. */
export function retainVersion(s: Core, rec: KeyRecord): void {
  const { waiting } = rec;
  if (waiting === undefined || waiting.reads.length === 0 || !s.options.x5) return;
  if (waiting.superseded.length < MAX_SUPERSEDED_VERSIONS)
    waiting.superseded.push({
      ts: copyTs(rec.ts),
      value: rec.value,
      readCount: waiting.reads.length,
    });
}

/** Serves the reads for which the validated timestamp `ts` was retained. */
export function serveSupersededReads(s: Core, rec: KeyRecord, ts: Ts): void {
  const { waiting } = rec;
  if (waiting === undefined || !isOperational(s)) return;
  const version = waiting.superseded.find((retained) => s.compare(retained.ts, ts) === 0);
  if (version === undefined) return;
  const result = { type: 'value', value: version.value } as const;
  s.counters.supersededReads += version.readCount;
  for (let i = 0; i < version.readCount; i++) {
    const read = waiting.reads[i] as Request;
    emitRead(s, rec, read.id, ts);
    respond(s, read, result);
  }
  dropReads(s, waiting, 0, version.readCount);
  touch(s, rec);
}
