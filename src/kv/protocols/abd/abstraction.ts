/** What the explorer of ABD leaves out, since nothing that follows depends on it. */
import { canonicalText } from '../../codec/canonical.ts';
import type { Abstraction } from '../model/model.ts';
import type { AbdMessage } from './messages.ts';
import type { AbdState, Round, Version } from './state.ts';

export const ABD_ABSTRACTION: Abstraction<AbdState, AbdMessage> = {
  /** An answer that nobody waits for any more. */
  dead(m, { incarnation, rounds, lost }) {
    if (lost) return true;
    if (m.kind === 'GET' || m.kind === 'SET') return false;
    if (m.life < incarnation) return true;
    // Numbers of requests are given out once: what is not open was, if somebody answered.
    const round = rounds.get(m.id);
    return round === undefined || (m.kind === 'HAS' && round.step === 'set');
  },

  /** Positions in the log count from what is on disk; counters, and the order of answers, change nothing. */
  nodeIdentity({ store, rounds, durable, made, lost }) {
    const place = ({ lsn }: Version): number => Math.max(0, lsn - durable);
    const held = [...store].map(([key, version]) => [key, { ...version, lsn: place(version) }]);
    const open = [...rounds].map(([id, round]) => [id, identityOf(round, place)]);
    const parts = [
      new Map(held as [string, unknown][]),
      new Map(open as [number, unknown][]),
      made,
      lost,
    ];
    return canonicalText(parts);
  },
};

function identityOf(round: Round, place: (version: Version) => number): unknown {
  const { step, heard, newest, agreed, own } = round;
  const waits = own && { ...own, lsn: place(own) };
  return [step, heard.toSorted((a, b) => a - b), newest, agreed, waits];
}
