/** The protocol properties that Hermes and its standalone data path share. */
import { LINEARIZABLE } from '../../../base/mode.ts';
import type { KeyView } from '../../../base/key-view.ts';
import type { Key } from '../../../base/operation.ts';
import type { Protocol } from '../protocol.ts';
import { explainViolation } from './explain-violation.ts';
import { HERMES_OPTIONS } from './options.ts';
import type { CoreHolder } from './invariants.ts';
import { annotateEvent } from '../membership/annotate-event.ts';
import { type Core, stateName } from './state.ts';
import { HERMES_TIMING } from './timing.ts';
import { formatTs } from './timestamp.ts';

export const COMMON = {
  timing: HERMES_TIMING,
  options: HERMES_OPTIONS,
  operations: ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete'],
  modes: [LINEARIZABLE],
  survives: { data: 'memory', clocks: 'leases' },
  converges: true,
  hasLeader: true,
  annotate: annotateEvent,
  explainViolation,
  prefetch: (s: CoreHolder, keys: readonly KeyView[]) => s.core.keys.prefetch(keys),
  peek: (s: CoreHolder, key: string) => peekCore(s.core, key),
} satisfies Partial<Protocol>;

/** Returns a node's state for a key, for the divergence check and for display. */
export function peekCore(s: Core, key: Key): ReturnType<Protocol['peek']> {
  const keyRecord = s.keys.peek(key);
  if (keyRecord !== undefined)
    return { value: keyRecord.value, ts: formatTs(keyRecord.ts), state: stateName(keyRecord) };
  return { value: null, ts: '0', state: s.installed?.full === true ? 'V' : 'I' };
}
