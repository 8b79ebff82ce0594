/** Draws the charts of the Kafka workload: consumer lag and unseen messages. */
import type { TestEvent } from '../../maelstrom/history.ts';
import { computeLags } from '../../maelstrom/checkers/realtime-lag.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import { type LogStep, polledEntries } from '../../maelstrom/checkers/log-steps.ts';
import { type Point, type Series, chartFile, seriesColor } from '../charts/line-chart.ts';
import { testTimeAxis } from './faults.ts';

/** Returns the SVG text of the Kafka charts, by file name. `clients` is the test's concurrency. */
export function logGraphs(
  history: readonly TestEvent[],
  clients: number,
): ReadonlyMap<string, string> {
  const timeAxis = testTimeAxis(history);
  const lag = { title: 'kafka: consumer lag by client', y: 'seconds' };
  const unseen = {
    title: 'kafka: acknowledged messages not yet polled',
    y: 'messages',
  };
  return new Map([
    [
      'realtime-lag-thread.svg',
      chartFile({ ...timeAxis, ...lag, series: lagSeries(history, clients) }),
    ],
    ['unseen.svg', chartFile({ ...timeAxis, ...unseen, series: [unseenSeries(history)] })],
  ]);
}

/** Returns each client's maximum lag across all logs. */
function lagSeries(history: readonly TestEvent[], clients: number): Series[] {
  const maxLags = new Map<number, Map<number, number>>();
  for (const { time, process, lag } of computeLags(history)) {
    const byTime = maxLags.getOrInsertComputed(process % clients, () => new Map<number, number>());
    byTime.set(time, Math.max(lag, byTime.get(time) ?? 0));
  }
  return [...maxLags]
    .toSorted(([a], [b]) => a - b)
    .map(([client, byTime], i) => ({
      name: `client ${client}`,
      color: seriesColor(i),
      shape: i,
      line: 'plain',
      points: [...byTime].map(([time, lag]) => ({ x: time / 1e9, y: lag / 1e9 })),
    }));
}

function unseenSeries(history: readonly TestEvent[]): Series {
  const sent = new Set<string>();
  const read = new Set<string>();
  const points = history.flatMap((event): Point[] => {
    if (event.type !== 'ok' || (event.f !== 'send' && event.f !== 'poll')) return [];
    const x = event.time / 1e9;
    const before = sent.size;
    for (const [key, entries] of polledEntries(event))
      for (const [, message] of entries) {
        read.add(jsonKey([key, message]));
        sent.delete(jsonKey([key, message]));
      }
    if (event.f === 'send') {
      const [[, key, payload]] = event.value as readonly [
        Extract<LogStep, readonly ['send', ...unknown[]]>,
      ];
      const id = jsonKey([key, (payload as readonly unknown[])[1]]);
      if (!read.has(id)) sent.add(id);
    }
    return [
      { x, y: before },
      { x, y: sent.size },
    ];
  });
  return { name: 'all keys', color: 'line', line: 'plain', points };
}
