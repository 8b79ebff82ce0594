/** The invariant on which durability rests: any full member could recover alone, from its synced records. */
import { nodeName } from '../../base/node-name.ts';
import type { Key, NodeRef } from '../../base/operation.ts';
import { isDataRecord } from './data-log.ts';
import type { DataPath } from './in-view.ts';
import type { Config, GlobalState } from './machine.ts';
import type { View } from './membership.ts';
import { type DataStorage, redoRecord } from './recovery.ts';

export const SYNCED_LOG_EXPLANATION = 'a crash of all replicas could lose a completed write';

type World<C, G> = GlobalState<{ readonly core: C }, unknown, G>;

export interface SyncedLogRules<C, G> {
  readonly create: (config: Config, incarnation: number) => C;
  readonly storage: DataStorage<C>;
  /** Returns the latest view that any node has installed. */
  readonly findView: (ghost: G) => View | undefined;
  readonly listKeys: (ghost: G) => Iterable<Key>;
  /** Describes a completed or readable update of the key that a recovered node lacks. */
  readonly findMissing: (world: World<C, G>, recovered: C, key: Key) => string | undefined;
}

/** Creates the check that the synced log of each full member, running or not, names it as an owner and has every update. */
export function checkSyncedLogs<C extends DataPath, G>(
  rules: SyncedLogRules<C, G>,
): (world: World<C, G>) => string | undefined {
  const recoveries = new WeakMap<readonly unknown[], { readonly core: C; count: number }>();

  function recoverNew(records: readonly unknown[], config: Config, { id }: NodeRef): C {
    const recovery = recoveries.get(records) ?? {
      core: rules.create({ ...config, self: id }, 0),
      count: 0,
    };
    recoveries.set(records, recovery);
    while (recovery.count < records.length) {
      const record = records[recovery.count++];
      if (isDataRecord(record)) redoRecord(rules.storage, recovery.core, record);
    }
    return recovery.core;
  }

  return (world) => {
    const { ghost, changes } = world;
    const running = world.nodes[0]?.core;
    if (running?.log.isEnabled !== true) return undefined;
    const view = rules.findView(ghost);
    const hasFirstDisk = (id: string): boolean =>
      world.findSyncedLog?.({ id: Number(id), inc: 1 }) !== undefined;
    const lost = world.nodes.find(({ core }) => core.lost)?.core.self;
    if (lost !== undefined && view !== undefined && Object.keys(view.maxInc).every(hasFirstDisk))
      return `${nodeName(lost.id)} reports that the data is lost, although no disk was destroyed`;
    for (const member of view?.full ?? []) {
      const records = world.findSyncedLog?.(member);
      if (records === undefined) continue;
      // A checkpoint replaces the array, and may have affected every key.
      const changedKeys = recoveries.has(records) ? changes?.keys : undefined;
      const recovered = recoverNew(records, running.config, member);
      const log = `the synced log of ${nodeName(member.id)}`;
      if (!recovered.log.offers.includes(member.inc)) return `${log} does not name it as an owner`;
      for (const key of changedKeys ?? rules.listKeys(ghost)) {
        const missing = rules.findMissing(world, recovered, key);
        if (missing !== undefined) return `${log} lacks ${key} ${missing}`;
      }
    }
    return undefined;
  };
}
