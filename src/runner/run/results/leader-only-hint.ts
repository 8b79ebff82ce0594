/** Points to `Target.leaderOnly` if the final reads failed as they do on the followers of such a system. */
import { isSilence } from '../../../base/outcomes.ts';
import type { Verdict } from '../../../checkers/verdict.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunRecord } from '../run-record.ts';

const DECLARE =
  'If only the leader of this system serves requests, add leaderOnly: true to its target (docs/guides/your-system.md).';
const REFUSE =
  'With leaderOnly, the client of a follower must throw Unavailable, because another error does not show that the node has responded.';

export function suggestLeaderOnly(
  verdict: Verdict,
  { nodes, leaderOnly, target, objects }: Plan,
  { notServed, tally }: RunRecord,
): Verdict {
  if (verdict.valid !== 'unknown' || verdict.reason !== 'not-served') return verdict;
  const failed = new Set(notServed.map(({ node }) => node));
  const isOwnTarget = target !== undefined || objects?.includes('target') === true;
  const hasRejected = notServed.every(({ error }) => !isSilence(error));
  if (!isOwnTarget || !hasRejected || failed.size === nodes.length) return verdict;
  // Faults move the leadership, so the followers at the end may have served earlier.
  const areFollowers =
    failed.size === nodes.length - 1 || [...failed].every((node) => tally.rejecting.has(node));
  if (failed.size === 0 || !areFollowers) return verdict;
  return { ...verdict, why: `${verdict.why} ${leaderOnly ? REFUSE : DECLARE}` };
}
