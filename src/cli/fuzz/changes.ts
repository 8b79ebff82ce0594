/** The lines that `--verbose` adds to the plain view: one for each fault and each change of a node's state. */
import type { Progress } from '../../runner/run/run-record.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { formatFaultRecord } from '../../runner/run/faults/fault-record.ts';

/** Returns a function that is polled with the current progress and returns the changes since its last call. */
export function trackChanges(plan: Plan): (progress: Progress) => string[] {
  const lastReported = new Map<string, string>();
  return (progress) => {
    const faults = progress.faults.flatMap((record) => {
      const { startNs, endNs, fault } = record;
      const text = formatFaultRecord(record, plan.nodes);
      return [
        ...(startNs === undefined
          ? []
          : [[`begin ${fault.id}`, startNs, `start   ${text}`] as const]),
        ...(endNs === undefined ? [] : [[`end ${fault.id}`, endNs, `end     ${text}`] as const]),
      ];
    });
    const nodes = [...progress.status].map(([node, status]) => {
      const epoch = status === undefined || status.epoch === 0 ? '' : `, epoch ${status.epoch}`;
      return [node, progress.timeNs, `${node}      ${status?.state ?? 'silent'}${epoch}`] as const;
    });
    return [...faults, ...nodes]
      .filter(([name, , text]) => lastReported.get(name) !== text)
      .toSorted(([, a], [, b]) => a - b)
      .map(([name, atNs, text]) => {
        lastReported.set(name, text);
        return `  ${(atNs / 1e9).toFixed(1)} s  ${text}`;
      });
  };
}
