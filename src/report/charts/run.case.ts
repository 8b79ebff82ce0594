/** A short run for chart tests, in which n2 is killed after 1 s and rejoins in view 3. */
import type { HistoryEvent, NemesisEvent } from '../../history/event.ts';
import type { FigureInput } from './throughput-figure.ts';

const MS = 1e6;

function response(index: number, node: string, ms: number, more: Partial<HistoryEvent> = {}) {
  return {
    index,
    process: 0,
    type: 'ok',
    f: 'read',
    key: 1,
    value: null,
    node,
    time: ms * MS,
    ...more,
  } as HistoryEvent;
}

function nemesis(f: string, ms: number, more: Record<string, unknown> = {}): NemesisEvent {
  const value = { id: 1, shape: 'one', nodes: ['n2'], links: [], params: {}, ...more };
  return { index: 0, process: 'nemesis', type: 'info', f, value, time: ms * MS };
}

/** Builds the run. Each node responds every 10 ms, except n2 between 1 and 2 s. */
export function figureInput(): FigureInput {
  const events: HistoryEvent[] = [];
  for (let ms = 5; ms < 3000; ms += 10) {
    events.push(response(events.length, 'n1', ms));
    if (ms < 1000 || ms > 2000) events.push(response(events.length, 'n2', ms));
    else events.push(response(events.length, 'n2', ms, { type: 'fail', error: 'NOTMEMBER' }));
  }
  events.push(
    response(events.length, 'n1', 2995, { type: 'fail', error: 'mismatch', observed: 4 }),
    response(events.length, 'n1', 3200),
  );
  return {
    history: {
      header: { hermes: 1, nodes: ['n1', 'n2'] },
      events,
      nemesis: [
        nemesis('start kill', 1000),
        nemesis('stop kill', 2000, { endedNs: 1800 * MS, counters: { killed: 1 } }),
      ],
    },
    samples: [
      { time: 0, type: 'view', node: 'n1', epoch: 1, members: [] },
      { time: 0, type: 'state', node: 'n1', state: 'serving' },
      { time: 0, type: 'state', node: 'n2', state: 'serving' },
      { time: 1050 * MS, type: 'state', node: 'n2', state: 'silent' },
      { time: 1200 * MS, type: 'view', node: 'n1', epoch: 2, members: [] },
      { time: 1850 * MS, type: 'view', node: 'n2', epoch: 0, members: [] },
      { time: 1900 * MS, type: 'view', node: 'n1', epoch: 3, members: [] },
      { time: 1950 * MS, type: 'view', node: 'n2', epoch: 3, members: [] },
      { time: 2000 * MS, type: 'state', node: 'n2', state: 'serving' },
      { time: 3000 * MS, type: 'phase', phase: 'rejoining' },
      { time: 3100 * MS, type: 'view', node: 'n1', epoch: 4, members: [] },
    ],
    subtitle: 'hermes <5 nodes> & "more" · seed 7',
  };
}

/** Returns the run with other faults, each given by its kind, its start and end in milliseconds, and its details. */
export function withFaults(
  ...faults: [kind: string, fromMs: number, toMs: number, more?: Record<string, unknown>][]
): FigureInput {
  const input = figureInput();
  const events = faults.flatMap(([kind, fromMs, toMs, more], id) => [
    nemesis(`start ${kind}`, fromMs, { id, ...more }),
    nemesis(`stop ${kind}`, toMs, { id, ...more }),
  ]);
  events.sort((a, b) => a.time - b.time);
  return { ...input, history: { ...input.history, nemesis: events } };
}
