/**
 * Published mistakes of protocols and of their implementations. Nothing has to be installed: our own machines make
 * the mistake when one rule is switched off.
 */
import type { Finding } from './finding.ts';

/** A named trace: `run` follows the published rule, `holds` the mended one. */
const stepByStep = (trace: string): Pick<Finding, 'by' | 'run' | 'holds'> => ({
  by: 'replay',
  run: `${trace} --rules published`,
  holds: trace,
});

const READ_INDEX = '--protocol raft --config 2-w1-g01-e1 --invariant linearizable';
const ZAB_READS = 'protocol=zab&nodes=3&seed=8&mode=';

export const PROTOCOL_FINDINGS: readonly Finding[] = [
  {
    name: 'raft-members',
    system: 'Raft, one member more or less at a time',
    promise: 'one leader at a time',
    seen: 'two majorities that do not meet, and two leaders: a new one changed the members before anything of its own term was committed',
    source: 'https://github.com/baidu/braft/issues/182',
    ...stepByStep('R5'),
    found: 'always',
  },
  {
    name: 'raft-old-term',
    system: 'Raft, figure 8 of the paper, as LogCabin had it',
    promise: 'what is committed stays',
    seen: 'an entry of an earlier term counts as committed once a majority has it, and is replaced by another one',
    source: 'https://github.com/logcabin/logcabin/issues/44',
    ...stepByStep('R1'),
    found: 'always',
  },
  {
    name: 'raft-read-index',
    system: 'Raft, reads as etcd 3.1 had them',
    promise: 'reads that see all that was done before',
    seen: 'a new leader answers before anything of its own term is committed, and does not know yet what was done',
    source: 'https://github.com/etcd-io/etcd/issues/7331',
    by: 'explore',
    run: `${READ_INDEX} --bug read-before-first-commit`,
    holds: READ_INDEX,
    found: 'always',
  },
  {
    name: 'zab-stale-reads',
    system: "ZAB, with ZooKeeper's reads",
    promise: 'reads of the server that was asked, which may be old',
    seen: 'reads return what was overwritten before they began',
    source:
      'https://zookeeper.apache.org/doc/r3.10.0/developer/programmers-guide/consistency-guarantees/',
    by: 'replay',
    run: `${ZAB_READS}local`,
    holds: `${ZAB_READS}linearizable`,
    found: 'always',
  },
  {
    name: 'zab-epoch-first',
    system: 'ZAB, as ZooKeeper 3.8 writes it down (ZOOKEEPER-4643)',
    promise: 'what is committed stays',
    seen: 'a follower that dies between epoch and history wins the next election, and cuts what was committed',
    source: 'https://github.com/apache/zookeeper/pull/2028',
    ...stepByStep('Z2'),
    found: 'always',
  },
  {
    name: 'zab-ready-early',
    system: 'ZAB, as ZooKeeper 3.8 answers (ZOOKEEPER-4646)',
    promise: 'what is committed stays',
    seen: 'followers say that they have the history of a new leader before it is on disk, and a power failure takes it',
    source: 'https://github.com/apache/zookeeper/pull/1993',
    ...stepByStep('Z1'),
    found: 'always',
  },
];
