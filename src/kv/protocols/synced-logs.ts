/**
 * The invariants that durability requires: any full member could recover alone from its synced records, and no log loses an
 * update that it has held (P-9).
 */
import { nodeName } from '../../base/node-name.ts';
import type { Key, NodeId, NodeRef } from '../../base/operation.ts';
import { isDataRecord } from './data-log.ts';
import type { DataPath } from './in-view.ts';
import type { Config, GlobalState } from './machine.ts';
import type { View } from './membership.ts';
import { type DataStorage, redoRecord } from './recovery.ts';

export const SYNCED_LOG_EXPLANATION = 'a crash of all replicas could lose a completed write';

type World<C, G> = GlobalState<{ readonly core: C }, unknown, G>;

/** @typeParam V A version of a key. */
export interface SyncedLogRules<C, G, V> {
  readonly create: (config: Config, incarnation: number) => C;
  readonly storage: DataStorage<C>;
  /** Returns the latest view that any node has installed. */
  readonly findView: (ghost: G) => View | undefined;
  readonly listKeys: (ghost: G) => Iterable<Key>;
  /** Returns the newest version of the key that has completed or is readable. */
  readonly findRequired: (world: World<C, G>, key: Key) => V | undefined;
  /** Formats the version if a node that has recovered from its log has neither that nor a later one. */
  readonly describeIfMissing: (ghost: G, recovered: C, key: Key, version: V) => string | undefined;
}

interface Recovered<C> {
  readonly core: C;
  count: number;
  /** The incarnation that last recorded that the log was complete. */
  completedBy: number;
}

/** What the log of a node has held while that was a full member, and since its disk was last damaged. */
interface Holdings<V> {
  readonly damagedIncarnation: number;
  readonly versions: Map<Key, V>;
}

export function checkSyncedLogs<C extends DataPath, G, V>(
  rules: SyncedLogRules<C, G, V>,
): (world: World<C, G>) => string | undefined {
  const recoveries = new WeakMap<readonly unknown[], Recovered<C>>();
  /** The simulator changes one ghost state in place. The explorer loads a new one for each check, and so remembers nothing. */
  const holdingsByGhost = new WeakMap<object, Map<NodeId, Holdings<V>>>();

  function recoverNew(records: readonly unknown[], config: Config, id: NodeId): Recovered<C> {
    const recovered = recoveries.getOrInsertComputed(records, () => ({
      core: rules.create({ ...config, self: id }, 0),
      count: 0,
      completedBy: 0,
    }));
    while (recovered.count < records.length) {
      const record = records[recovered.count++];
      if (!isDataRecord(record)) continue;
      const { log } = recovered.core;
      const { epoch } = log.status;
      redoRecord(rules.storage, recovered.core, record);
      if (log.status.epoch !== epoch) recovered.completedBy = log.offers.at(-1) ?? 0;
    }
    return recovered;
  }

  function getHoldings(world: World<C, G>, id: NodeId): Holdings<V> {
    const byNode = holdingsByGhost.getOrInsertComputed(world.ghost as object, () => new Map());
    const damagedIncarnation = world.findDamagedIncarnation?.(id) ?? 0;
    if (byNode.get(id)?.damagedIncarnation !== damagedIncarnation)
      byNode.set(id, { damagedIncarnation, versions: new Map() });
    return byNode.get(id) as Holdings<V>;
  }

  function checkLog(
    world: World<C, G>,
    config: Config,
    view: View,
    id: NodeId,
  ): string | undefined {
    const member: NodeRef | undefined = view.full.find((ref) => ref.id === id);
    const { damagedIncarnation, versions } = getHoldings(world, id);
    const records = world.findSyncedLog?.(id);
    if (records === undefined || (member === undefined && versions.size === 0)) return undefined;
    // A checkpoint replaces the array, and may have affected every key.
    const changedKeys = recoveries.has(records) ? world.changes?.keys : undefined;
    const { core, completedBy } = recoverNew(records, config, id);
    const isIntact =
      damagedIncarnation === 0 || versions.size > 0 || completedBy > damagedIncarnation;
    const isRequired = member !== undefined && member.inc > damagedIncarnation && isIntact;
    const log = `the synced log of ${nodeName(id)}`;
    if (isRequired && !core.log.offers.includes(member.inc))
      return `${log} does not name it as an owner`;
    for (const key of changedKeys ?? rules.listKeys(world.ghost)) {
      const version = isRequired ? rules.findRequired(world, key) : versions.get(key);
      if (version === undefined) continue;
      const missing = rules.describeIfMissing(world.ghost, core, key, version);
      if (missing !== undefined)
        return `${log} ${isRequired ? 'lacks' : 'has lost'} ${key} ${missing}`;
      versions.set(key, version);
    }
    return undefined;
  }

  return (world) => {
    const running = world.nodes[0]?.core;
    const view = rules.findView(world.ghost);
    if (running?.log.isEnabled !== true || view === undefined) return undefined;
    const ids = Object.keys(view.maxInc).map(Number);
    const falseAlarm = world.findSyncedLog && findFalseAlarm(world, ids);
    if (falseAlarm !== undefined) return falseAlarm;
    return ids
      .values()
      .map((id) => checkLog(world, running.config, view, id))
      .find(Boolean);
  };
}

function findFalseAlarm(
  world: World<DataPath, unknown>,
  ids: readonly NodeId[],
): string | undefined {
  const wasDamaged = (id: NodeId): boolean => (world.findDamagedIncarnation?.(id) ?? 0) > 0;
  for (const { core } of world.nodes) {
    const name = nodeName(core.self.id);
    const { condition } = core.log.status;
    if (condition === 'damaged' && !wasDamaged(core.self.id))
      return `${name} reports damage, although its disk is intact`;
    if ((core.lost || condition === 'conflicting') && !ids.some(wasDamaged))
      return `${name} reports that the data is lost, although no disk was destroyed`;
  }
  return undefined;
}
