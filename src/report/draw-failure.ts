/** Writes the files that present a reduced run of a real cluster. */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sortByTime } from '../checkers/analyze/verdict-document.ts';
import type { DrawFailure } from '../search/trials/failed-run.ts';
import type { History } from '../history/event.ts';
import { diagramRun } from '../kv/replay/diagram-run.ts';
import { clientEvents } from '../kv/trace/client-events.ts';
import { assertionLines } from './assertion-text.ts';
import { writeReport } from './html/read-report.ts';
import { suiteFailureLines } from './suite-text.ts';

export const drawFailure: DrawFailure = async (run, history, anomalies, attempts) => {
  if (!existsSync(run.trace)) await writeClientTrace(history, run.trace);
  const [first] = sortByTime(anomalies, history.events);
  const { why = '', key } = first?.anomaly ?? anomalies[0] ?? {};
  const svg = join(run.dir, 'diagram.svg');
  const range = { key: key?.toString(), from: 0, to: first && Math.ceil(first.endNs / 1e6) };
  const diagram = await attempts.try('drawing the diagram', () =>
    diagramRun({ run: run.dir, store: run.dir, svg, ...range }),
  );
  const text = join(run.dir, 'diagram.txt');
  // The diagram shows no state, which is the evidence for an assertion.
  const assertion = anomalies
    .slice(0, 1)
    .flatMap((anomaly) => [...assertionLines(anomaly), ...suiteFailureLines(anomaly, history)]);
  const drawn = assertion.length > 0 ? `${assertion.join('\n')}\n` : (diagram?.text ?? '');
  await writeFile(text, `${drawn}\n${why}\n`);
  const { file: report } = await writeReport(run.dir, { store: run.dir, out: undefined });
  const files = { plan: run.plan, history: run.history, text, ...(diagram && { svg }), report };
  return { why, diagram: drawn, files };
};

/** Writes a trace of the operations and faults alone, for a system whose nodes do not record their messages. */
async function writeClientTrace(history: History, path: string): Promise<void> {
  const restarts = history.nemesis
    .filter(({ f }) => f === 'stop kill')
    .flatMap(({ time, value }) =>
      value.nodes.map((node) => ({ type: 'restart', at: Math.floor(time / 1000), node })),
    );
  const events = [...clientEvents(history), ...restarts].toSorted((a, b) => a.at - b.at);
  await writeFile(
    path,
    events.map((event) => `${JSON.stringify(event)}\n`),
  );
}
