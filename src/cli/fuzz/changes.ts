/** What `--verbose` adds to the plain view: a line for each fault and each change of a node's state. */
import type { Progress } from '../../harness/runner/driven.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import { recordText } from './plain-view.ts';

/** A function that gets the progress again and again and returns what is new each time. */
export function changesOf(plan: Plan): (progress: Progress) => string[] {
  const known = new Map<string, string>();
  return (progress) => {
    const faults = progress.faults.flatMap((record) => {
      const { startNs, endNs, fault } = record;
      const text = recordText(record, plan);
      return [
        ...(startNs === undefined
          ? []
          : [[`begin ${fault.id}`, startNs, `begins  ${text}`] as const]),
        ...(endNs === undefined ? [] : [[`end ${fault.id}`, endNs, `ends    ${text}`] as const]),
      ];
    });
    const nodes = [...progress.status].map(([node, status]) => {
      const epoch = status === undefined || status.epoch === 0 ? '' : `, epoch ${status.epoch}`;
      return [node, progress.timeNs, `${node}      ${status?.state ?? 'silent'}${epoch}`] as const;
    });
    return [...faults, ...nodes]
      .filter(([name, , text]) => known.get(name) !== text)
      .toSorted(([, a], [, b]) => a - b)
      .map(([name, atNs, text]) => {
        known.set(name, text);
        return `  ${(atNs / 1e9).toFixed(1)} s  ${text}`;
      });
  };
}
