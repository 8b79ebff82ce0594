/** Opens a simulated cluster for one recorded run, like a real one, with logs of its nodes and a trace. */
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Workload } from '../../harness/clients/workload.ts';
import { openWriter } from '../../history/batch-writer.ts';
import { runFolder } from '../../history/store.ts';
import type { System } from '../../harness/target.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import { simulatedSystem } from './simulated-system.ts';

export interface SimulatedPlaceOptions {
  /** Folder for the logs of nodes; it lies in that of the run. */
  readonly logDir: string;
  /** True: what replicas and clients do is written to `trace.jsonl`. */
  readonly trace: boolean;
}

/** Logs and trace are complete once the system has stopped. */
export async function openSimulated(
  plan: Plan,
  workload: Workload,
  { logDir, trace }: SimulatedPlaceOptions,
): Promise<System> {
  const writer = trace ? await openWriter(runFolder(dirname(logDir)).trace) : undefined;
  const system = simulatedSystem(plan, workload, {
    ...(writer && { trace: (event) => writer.push(event) }),
    onStop: async () => {
      const logs = system.allNodes.map(async (node) => {
        const lines = system.logOf(node).map((line) => `${line}\n`);
        await writeFile(join(logDir, `${node}.log`), lines.join(''));
      });
      await Promise.all([...logs, writer?.close()]);
    },
  });
  return system;
}
