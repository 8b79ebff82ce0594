/** Members that come and go (ZB-17). Whoever follows without a vote only listens, and needs no entry for that. */
import type { Members } from '../rsm/members.ts';
import { isVoter } from '../rsm/members.ts';
import { ChangesOf } from '../rsm/changes.ts';
import { propose } from './leading.ts';
import { look } from './looking.ts';
import type { ZabState } from './state.ts';

export const CHANGES = new ChangesOf<ZabState>({
  // All that lies before its own epoch is committed once it serves.
  isSettled: ({ changed, commit, members }) => changed <= commit && members.next === null,
  // They come and follow by themselves.
  teach() {},
  change,
});

function change(s: ZabState, members: Members): void {
  propose(s, [{ term: s.era as number, members }]);
}

/** As leader: a change is committed, or a new leader finds one that is. */
export function settleChange(s: ZabState): void {
  const { members, changed, commit, config, leader } = s;
  if (leader !== config.self || changed > commit || changed === s.settled) return;
  s.settled = changed;
  const { next: voters, epoch } = members;
  if (voters !== null) change(s, { ...members, voters, next: null, epoch: epoch + 1 });
  else if (!isVoter(members, config.self)) look(s);
}
