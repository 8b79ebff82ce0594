/** Maelstrom's ten workloads. */
import { gCounter, pnCounter } from './counters.ts';
import { echo } from './echo.ts';
import { kafka } from './kafka.ts';
import { linKv } from './lin-kv.ts';
import { broadcast, gSet } from './sets.ts';
import { txnListAppend, txnRwRegister } from './transactions.ts';
import { uniqueIds } from './unique-ids.ts';
import type { MaelstromWorkload } from './workload.ts';

export const WORKLOADS: readonly MaelstromWorkload[] = [
  broadcast,
  echo,
  gCounter,
  gSet,
  kafka,
  linKv,
  pnCounter,
  txnListAppend,
  txnRwRegister,
  uniqueIds,
];

/** Returns the workload with this name, which must exist. */
export function getWorkload(name: string): MaelstromWorkload {
  return WORKLOADS.find((workload) => workload.name === name) as MaelstromWorkload;
}
