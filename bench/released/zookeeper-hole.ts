/**
 * Recognizes ZOOKEEPER-4925 in the nodes' logs. A gap in the leader's transaction log has the same symptoms, also in the fixed
 * versions, but then the follower's last transaction precedes the leader's committed log.
 */

/** The first form is that of 3.9.3, and the second that of later versions. */
const SKIPPED = /(?:Got zxid|DIFF sync got [a-z ]*proposal) (0x\w+).* expected (0x\w+)/g;
const SYNCHRONIZED =
  /Learner sid: (\d+) maxCommittedLog=(0x\w+) minCommittedLog=(0x\w+) .*peerLastZxid=(0x\w+)/g;
/** The low half of a zxid counts the transactions of its epoch, and a follower expects no particular first one. */
const COUNTER_MASK = 0xffff_ffffn;

/** Returns whether a follower skipped transactions that its leader should have sent from the committed log. */
export function hasHoleInCommittedLog(logs: ReadonlyMap<string, string>): boolean {
  const synchronizations = logs.values().flatMap((log) => log.matchAll(SYNCHRONIZED));
  return synchronizations.some(([, id, max = '', min = '', peer = '']) => {
    if (BigInt(peer) < BigInt(min)) return false;
    const skips = (logs.get(`n${id}`) ?? '').matchAll(SKIPPED);
    return skips.some(
      ([, got = '', expected = '']) =>
        (BigInt(got) & COUNTER_MASK) !== 1n &&
        BigInt(peer) < BigInt(expected) &&
        BigInt(got) <= BigInt(max),
    );
  });
}
