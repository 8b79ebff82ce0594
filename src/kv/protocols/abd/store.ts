/** What a replica holds on its disk. */
import type { Held } from './messages.ts';
import { type AbdState, type Version, versionOf } from './state.ts';
import { compareTs, printTs } from './timestamp.ts';

/** Records beyond two for each key after which the log is made short. */
const SPARE_RECORDS = 10_000;

/** Takes what is newer than what it has (AB-4). Returns what it has then. */
export function hold(s: AbdState, key: string, { ts, value }: Held): Version {
  const { out } = s;
  const before = versionOf(s, key);
  const order = compareTs(ts, before.ts);
  if (order === 0 || (order < 0 && !s.config.bugs.has('take-any'))) return before;
  const now = { ts, value, lsn: out.append({ kind: 'held', key, ts, value }) };
  s.store.set(key, now);
  if (++s.appended > 2 * s.store.size + SPARE_RECORDS) shorten(s);
  if (out.quiet !== true) out.event({ type: 'held', key, ts: printTs(ts), detail: ts });
  return now;
}

/** The log holds one record for each key again. */
function shorten(s: AbdState): void {
  const held = [...s.store].map(
    ([key, { ts, value }]) => ({ kind: 'held', key, ts, value }) as const,
  );
  s.out.checkpoint([{ kind: 'born' }, ...held]);
  s.appended = held.length + 1;
}

/** What an answer that tells of a version waits for: its place in the log (AB-2). */
export function placeOf({ config }: AbdState, { lsn }: Version): number {
  return config.bugs.has('ok-before-disk') ? 0 : lsn;
}
