/** Says which faults each service of an application went through, and which services had none. */
import { count, duration } from '../base/format.ts';
import { nameKind } from '../nemesis/fault.ts';
import { listNodes } from '../nemesis/groups.ts';
import type { FaultResult, Results } from '../runner/run/results/results.ts';
import { aligned } from './text.ts';

export function listServiceFaults({ services, faults }: Results): string[] {
  const effective = faults.filter(({ bitten }) => bitten);
  if (services?.application === undefined || effective.length === 0) return [];
  const rows = listNodes(services).map((service) => [
    service,
    describeFaults(effective.filter(({ nodes }) => nodes.includes(service))),
  ]);
  const unfaulted = rows.flatMap(([service, text]) => (text === '' ? service : []));
  return [
    ...aligned(
      rows.filter(([, text]) => text !== ''),
      [],
    ),
    ...(unfaulted.length > 0 ? [`no fault: ${unfaulted.join(', ')}`] : []),
  ];
}

function describeFaults(faults: readonly FaultResult[]): string {
  const parts = Array.from(Map.groupBy(faults, nameKind), ([kind, own]) => {
    const longestMs = Math.max(...own.map(({ counters }) => counters['stoppedMs'] ?? 0));
    return `${count(own.length)} × ${kind}${longestMs > 0 ? ` (up to ${duration(longestMs)})` : ''}`;
  });
  return parts.join(', ');
}
