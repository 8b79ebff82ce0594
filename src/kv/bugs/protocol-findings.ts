/**
 * Published bugs in protocols and their implementations. They need no installation, because the built-in protocols
 * reproduce each one when a single rule is disabled.
 */
import type { Finding } from '../../search/findings/finding.ts';

/** Builds a finding from a named trace: `run` follows the published rule and `holds` follows the corrected one. */
const traceFinding = (trace: string): Pick<Finding, 'by' | 'run' | 'holds'> => ({
  by: 'replay',
  run: `${trace} --rules published`,
  holds: trace,
});

const READ_INDEX = '--protocol raft --config 2-w1-g01-e1 --invariant linearizable';
const ZAB_READS = 'protocol=zab&nodes=3&seed=8&mode=';

export const PROTOCOL_FINDINGS: readonly Finding[] = [
  {
    name: 'raft-members',
    system: 'Raft with single-server membership changes',
    promise: 'at most one leader per term',
    seen: 'disjoint majorities elect two leaders, because a new leader changed the configuration before committing an entry of its own term',
    source: 'https://github.com/baidu/braft/issues/182',
    ...traceFinding('R5'),
    found: 'always',
  },
  {
    name: 'raft-old-term',
    system: 'Raft, as implemented in LogCabin (Figure 8 of the paper)',
    promise: 'committed entries are never lost',
    seen: 'an entry of an earlier term is considered committed once a majority has it, and is later overwritten',
    source: 'https://github.com/logcabin/logcabin/issues/44',
    ...traceFinding('R1'),
    found: 'always',
  },
  {
    name: 'raft-read-index',
    system: 'Raft with ReadIndex, as implemented in etcd 3.1',
    promise: 'reads observe all writes that completed before them',
    seen: 'a new leader serves a read before committing an entry of its own term, so its commit index is stale',
    source: 'https://github.com/etcd-io/etcd/issues/7331',
    by: 'explore',
    run: `${READ_INDEX} --bug read-before-first-commit`,
    holds: READ_INDEX,
    found: 'always',
  },
  {
    name: 'epaxos-ballot',
    system:
      'EPaxos with the single ballot variable of its TLA+ specification and Go implementation',
    promise: 'an instance commits with the same value on all replicas',
    seen: 'a replica reports an old value as accepted in the last ballot that it joined, so recovery overwrites a committed value',
    source: 'https://arxiv.org/abs/1906.10917',
    ...traceFinding('E1'),
    found: 'always',
  },
  {
    name: 'zab-stale-reads',
    system: "ZAB with ZooKeeper's local reads",
    promise: 'reads are served by the contacted server and may be stale',
    seen: 'reads return values that were overwritten before the read began',
    source:
      'https://zookeeper.apache.org/doc/r3.10.0/developer/programmers-guide/consistency-guarantees/',
    by: 'replay',
    run: `${ZAB_READS}local`,
    holds: `${ZAB_READS}linearizable`,
    found: 'always',
  },
  {
    name: 'zab-epoch-first',
    system: 'ZAB with the persistence order of ZooKeeper 3.8 (ZOOKEEPER-4643)',
    promise: 'committed transactions are never lost',
    seen: 'a follower that crashes after persisting the epoch but before the history wins the next election and truncates committed transactions',
    source: 'https://github.com/apache/zookeeper/pull/2028',
    ...traceFinding('Z2'),
    found: 'always',
  },
  {
    name: 'zab-ready-early',
    system: 'ZAB with the NEWLEADER acknowledgement of ZooKeeper 3.8 (ZOOKEEPER-4646)',
    promise: 'committed transactions are never lost',
    seen: 'followers acknowledge the history of a new leader before it is on disk, and lose it in a power failure',
    source: 'https://github.com/apache/zookeeper/pull/1993',
    ...traceFinding('Z1'),
    found: 'always',
  },
];
