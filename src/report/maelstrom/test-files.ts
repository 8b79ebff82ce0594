/** Writes the charts and pages of a test. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { trackMessages, toTraceEvents } from '../../maelstrom/explain/relevant-messages.ts';
import { readJournal } from '../../maelstrom/network/journal.ts';
import { type Analysis, splitRegisters } from '../../maelstrom/store/stored-test.ts';
import type { TestOptions } from '../../maelstrom/test-options.ts';
import { linearFigure, writeElle } from './evidence-files.ts';
import { extractFaults } from './faults.ts';
import { graphs } from './graphs.ts';
import { logGraphs } from './log-graphs.ts';
import { embedRecording } from './recording.ts';
import { timelinePage } from './timeline-page.ts';

/** The maximum number of events in the message diagram, as in Maelstrom. */
const MAX_DIAGRAM_EVENTS = 10_000;

/** Writes all charts and pages. `playground` is the HTML for `play.html`, which is skipped if it is undefined. */
export async function writeTestReports(
  dir: string,
  test: TestOptions,
  analysis: Analysis,
  playground: string | undefined,
): Promise<void> {
  const write = (name: string, text: string): void => writeFileSync(join(dir, name), text);
  const messages = trackMessages(await readJournal(dir));
  const traffic = messages.filter(({ body }) => body.type !== 'init' && body.type !== 'init_ok');
  write(
    'messages.svg',
    drawSvg(toTraceEvents(traffic).slice(0, MAX_DIAGRAM_EVENTS), { rows: MAX_DIAGRAM_EVENTS }),
  );
  if (playground !== undefined)
    write('play.html', embedRecording(playground, test, analysis, traffic));
  const { history, evidence = [] } = analysis;
  const { workload, concurrency: clients } = test;
  write('timeline.html', timelinePage({ title: `${workload}: requests`, history, clients }));
  for (const [name, text] of graphs(workload, history)) write(name, text);
  if (workload === 'kafka')
    for (const [name, text] of logGraphs(history, clients)) write(name, text);
  if (workload.startsWith('txn-')) writeElle(dir, evidence);
  writeRegisters(dir, analysis, clients);
}

/** Writes the timeline and diagram of each register to its own directory. */
function writeRegisters(dir: string, analysis: Analysis, clients: number): void {
  const { evidence = [] } = analysis;
  for (const { key, history } of splitRegisters(analysis)) {
    const write = (name: string, text: string): void =>
      writeFileSync(join(dir, 'independent', String(key), name), text);
    write('timeline.html', timelinePage({ title: `lin-kv: key ${key}`, history, clients }));
    const wrong = evidence.find(({ events }) => events[0]?.key === key);
    const drawing = wrong && linearFigure(wrong, extractFaults(analysis.history));
    if (drawing !== undefined) write('linear.svg', drawing);
  }
}
