/** The protocol properties that Hermes and its standalone data path share. */
import { LINEARIZABLE } from '../../../base/mode.ts';
import { type KeyLike, KeyView } from '../../../base/key-view.ts';
import type { Key } from '../../../base/operation.ts';
import type { Input } from '../machine.ts';
import type { Protocol } from '../protocol.ts';
import { explainViolation } from './explain-violation.ts';
import type { Inv } from './messages.ts';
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
  prefetch,
  peek: (s: CoreHolder, key: string) => peekCore(s.core, key),
} satisfies Partial<Protocol>;

/** Prefetches the rows that requests and INVs will load. The key of an ACK or a VAL is normally loaded already. */
function prefetch(
  { core }: CoreHolder,
  inputs: readonly Input<{ readonly kind: string }, unknown, KeyLike>[],
): void {
  const keys: KeyView[] = [];
  for (const input of inputs) {
    let key: KeyLike | undefined;
    if (input.kind === 'request') key = input.command.key;
    else if (input.kind === 'message' && input.message.kind === 'INV')
      key = (input.message as Inv).key;
    if (key instanceof KeyView) keys.push(key);
  }
  core.keys.prefetch(keys);
}

/** Returns a node's state for a key, for the divergence check and for display. */
export function peekCore(s: Core, key: Key): ReturnType<Protocol['peek']> {
  const keyRecord = s.keys.peek(key);
  if (keyRecord !== undefined)
    return { value: keyRecord.value, ts: formatTs(keyRecord.ts), state: stateName(keyRecord) };
  return { value: null, ts: '0', state: s.installed?.full === true ? 'V' : 'I' };
}
