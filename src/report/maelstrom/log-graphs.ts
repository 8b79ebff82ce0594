/** Draws the charts of the Kafka workload: consumer lag and unseen messages. */
import type { TestEvent } from '../../maelstrom/history.ts';
import { within } from '../../base/within.ts';
import { lagsOf } from '../../maelstrom/judge/realtime-lag.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { type LogStep, pollsOf } from '../../maelstrom/workloads/log-steps.ts';
import { type Point, type Series, chartFile, colorOf } from '../charts/line-chart.ts';
import { overTest } from './faults.ts';

/** Returns the charts by file name. `clients` is the test's concurrency. */
export function logGraphs(
  history: readonly TestEvent[],
  clients: number,
): ReadonlyMap<string, string> {
  const common = overTest(history);
  const lag = { title: 'kafka: consumer lag by client', y: 'seconds' };
  const unseen = {
    title: 'kafka: acknowledged messages not yet polled',
    y: 'messages',
  };
  return new Map([
    [
      'realtime-lag-thread.svg',
      chartFile({ ...common, ...lag, series: lagSeries(history, clients) }),
    ],
    ['unseen.svg', chartFile({ ...common, ...unseen, series: [unseenSeries(history)] })],
  ]);
}

/** Returns each client's maximum lag across all logs. */
function lagSeries(history: readonly TestEvent[], clients: number): Series[] {
  const most = new Map<number, Map<number, number>>();
  for (const { time, process, lag } of lagsOf(history)) {
    const own = within(most, process % clients, () => new Map<number, number>());
    own.set(time, Math.max(lag, own.get(time) ?? 0));
  }
  return [...most]
    .toSorted(([a], [b]) => a - b)
    .map(([client, own], i) => ({
      name: `client ${client}`,
      color: colorOf(i),
      shape: i,
      line: 'plain',
      points: [...own].map(([time, lag]) => ({ x: time / 1e9, y: lag / 1e9 })),
    }));
}

function unseenSeries(history: readonly TestEvent[]): Series {
  const [sent, read] = [new Set<string>(), new Set<string>()];
  const points = history.flatMap((event): Point[] => {
    if (event.type !== 'ok' || (event.f !== 'send' && event.f !== 'poll')) return [];
    const [x, before] = [event.time / 1e9, sent.size];
    for (const [key, entries] of pollsOf(event))
      for (const [, message] of entries) {
        read.add(jsonKey([key, message]));
        sent.delete(jsonKey([key, message]));
      }
    if (event.f === 'send') {
      const [[, key, said]] = event.value as readonly [
        Extract<LogStep, readonly ['send', ...unknown[]]>,
      ];
      const id = jsonKey([key, (said as readonly unknown[])[1]]);
      if (!read.has(id)) sent.add(id);
    }
    return [
      { x, y: before },
      { x, y: sent.size },
    ];
  });
  return { name: 'all keys', color: 'line', line: 'plain', points };
}
