/** Writes the charts and pages of a test. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { lettersOf, traceOf } from '../../maelstrom/explain/matter.ts';
import { readJournal } from '../../maelstrom/network/journal.ts';
import { type Judged, registersOf } from '../../maelstrom/store/stored-test.ts';
import type { TestOptions } from '../../maelstrom/test-options.ts';
import { linearFigure, writeElle } from './evidence-files.ts';
import { faultsOf } from './faults.ts';
import { graphs } from './graphs.ts';
import { logGraphs } from './log-graphs.ts';
import { embedRecording } from './recording.ts';
import { timelinePage } from './timeline-page.ts';

/** The maximum number of events in the message diagram, as in Maelstrom. */
const DRAWN = 10_000;

/** Writes all charts and pages. `playground` is the HTML for `play.html`, which is skipped if it is undefined. */
export async function writePictures(
  folder: string,
  test: TestOptions,
  judged: Judged,
  playground: string | undefined,
): Promise<void> {
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  const letters = lettersOf(await readJournal(folder));
  const said = letters.filter(({ body }) => body.type !== 'init' && body.type !== 'init_ok');
  write('messages.svg', drawSvg(traceOf(said).slice(0, DRAWN), { rows: DRAWN }));
  if (playground !== undefined) write('play.html', embedRecording(playground, test, judged, said));
  const { history, evidence = [] } = judged;
  const { workload, concurrency: clients } = test;
  write('timeline.html', timelinePage({ title: `${workload}: requests`, history, clients }));
  for (const [name, text] of graphs(workload, history)) write(name, text);
  if (workload === 'kafka')
    for (const [name, text] of logGraphs(history, clients)) write(name, text);
  if (workload.startsWith('txn-')) writeElle(folder, evidence);
  writeRegisters(folder, judged, clients);
}

/** Writes the timeline and diagram of each register to its own directory. */
function writeRegisters(folder: string, judged: Judged, clients: number): void {
  const { evidence = [] } = judged;
  for (const { key, history } of registersOf(judged)) {
    const write = (name: string, text: string): void =>
      writeFileSync(join(folder, 'independent', String(key), name), text);
    write('timeline.html', timelinePage({ title: `lin-kv: key ${key}`, history, clients }));
    const wrong = evidence.find(({ events }) => events[0]?.key === key);
    const drawing = wrong && linearFigure(wrong, faultsOf(judged.history));
    if (drawing !== undefined) write('linear.svg', drawing);
  }
}
