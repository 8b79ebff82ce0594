/**
 * Ends a run with a write, which shows that the cluster has recovered. A replica that shows this write has also
 * applied the earlier ones, so its copy of the data can be compared with the others.
 */
import type { NodeName, Op, Value } from '../../../base/operation.ts';
import { RESERVED_KEYS, type Sender, sleep, withSession } from '../../clients/send.ts';
import { toRead, type WriteTemplate } from '../../clients/write-template.ts';
import type { System } from '../../../cluster/system.ts';
import { isEmpty } from './compare-peeks.ts';

export interface FinalWriteOptions {
  readonly system: Sender & Pick<System, 'peek'>;
  readonly nodes: readonly NodeName[];
  readonly write: WriteTemplate;
  /** Whether to wait until every node's own copy shows the write. */
  readonly awaitReplicas: boolean;
  readonly timeoutNs: number;
  readonly isCancelled: () => boolean;
}

export interface FinalWrite {
  /** The node that accepted the write, or null if none did. */
  readonly node: NodeName | null;
  /** The key of the accepted write. */
  readonly key?: number;
  /**
   * The error of each failing node: why it rejected the write or, if another node accepted it, why its copy lacks the
   * write.
   */
  readonly failures: Readonly<Record<NodeName, string>>;
}

const FIRST_KEY = RESERVED_KEYS.finalWrite;
const RETRY_NS = 100e6;
/**
 * A failover may undo an accepted write, so the write is repeated if it has not reached all replicas after this time.
 */
const REPLICATION_NS = 5e9;

/** Tries the nodes in turn, each at least once, until one accepts the write or the timeout expires. */
export async function finalWrite(options: FinalWriteOptions): Promise<FinalWrite> {
  const { system, nodes, isCancelled } = options;
  const untilNs = system.nowNs() + options.timeoutNs;
  const rejections: Record<NodeName, string> = {};
  let accepted: FinalWrite | undefined;
  for (
    let attempt = 0;
    !isCancelled() && (attempt < nodes.length || system.nowNs() < untilNs);
    attempt++
  ) {
    const node = nodes[attempt % nodes.length] as NodeName;
    const op = options.write(FIRST_KEY + attempt);
    const outcome = await withSession(system, node, (send) => send(op));
    if (outcome.type !== 'ok') {
      rejections[node] = outcome.error;
      await sleep(system, RETRY_NS);
      continue;
    }
    // Acquiring a lock writes no value that could be read from a replica.
    const shouldAwaitReplicas = options.awaitReplicas && op.f !== 'acquire';
    const failures = shouldAwaitReplicas ? await awaitReplicas(options, op.key) : {};
    accepted = { node, key: op.key, failures };
    if (Object.keys(failures).length === 0 || system.nowNs() >= untilNs) break;
  }
  return accepted ?? { node: null, failures: rejections };
}

/**
 * Waits for the key to reach every replica. Returns the nodes that still lack it at the deadline, each with the reason.
 */
async function awaitReplicas(
  { system, nodes, timeoutNs, isCancelled }: FinalWriteOptions,
  key: number,
): Promise<Record<NodeName, string>> {
  const untilNs = system.nowNs() + Math.min(REPLICATION_NS, timeoutNs);
  const checkReplica = (node: NodeName): Promise<string | undefined> =>
    new Promise((resolve) => {
      if (system.peek === undefined) return resolve(undefined);
      system.peek(node, key, (copy) =>
        resolve(
          'error' in copy ? copy.error : isEmpty(copy.value) ? 'it lacks the key' : undefined,
        ),
      );
    });
  const failures: Record<NodeName, string> = {};
  await Promise.all(
    nodes.map(async (node) => {
      let reason = await checkReplica(node);
      while (reason !== undefined && system.nowNs() < untilNs && !isCancelled()) {
        await sleep(system, RETRY_NS);
        reason = await checkReplica(node);
      }
      if (reason !== undefined) failures[node] = reason;
    }),
  );
  return failures;
}

/** Returns the nodes that serve an accepted final write to their clients. */
export async function listNodesServing(
  system: Sender,
  nodes: readonly NodeName[],
  write: Op,
): Promise<NodeName[]> {
  const read = toRead(write);
  const serves = await Promise.all(
    nodes.map(async (node) => {
      const outcome = await withSession(system, node, (send) => send(read));
      if (outcome.type !== 'ok') return false;
      return !isEmpty(
        read.f === 'txn' ? ((outcome.value as Value[][])[0]?.[2] ?? null) : outcome.value,
      );
    }),
  );
  return nodes.filter((_, i) => serves[i]);
}
