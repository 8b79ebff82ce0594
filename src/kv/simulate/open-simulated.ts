/** Opens a simulated cluster for a recorded run, with node logs and a trace like a real one. */
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Workload } from '../../runner/clients/workload.ts';
import { openWriter } from '../../history/batch-writer.ts';
import { runDirectory } from '../../history/store.ts';
import type { System } from '../../cluster/system.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { simulatedSystem } from './simulated-system.ts';

export interface OpenSimulatedOptions {
  /** The directory for node logs, inside the run's directory. */
  readonly logDir: string;
  /** Whether to write `trace.jsonl`. */
  readonly trace: boolean;
}

/** Opens a simulated cluster for a plan. The node logs and the trace file are complete once the cluster has stopped. */
export async function openSimulated(
  plan: Plan,
  workload: Workload,
  { logDir, trace }: OpenSimulatedOptions,
): Promise<System> {
  const writer = trace ? await openWriter(runDirectory(dirname(logDir)).trace) : undefined;
  const system = simulatedSystem(plan, workload, {
    ...(writer && { trace: (event) => writer.push(event) }),
    onStop: async () => {
      const logs = system.allNodes.map(async (node) => {
        const lines = system.getLog(node).map((line) => `${line}\n`);
        await writeFile(join(logDir, `${node}.log`), lines.join(''));
      });
      await Promise.all([...logs, writer?.close()]);
    },
  });
  return system;
}
