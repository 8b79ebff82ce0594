/** Records how long each test file takes, as a vitest reporter, and divides the files into parts by those times. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';

/** The rounded seconds that each file takes in CI and in full. A file whose times are both 0 is not listed. */
export type TestTimes = Readonly<Record<string, readonly [ci: number, full: number]>>;

/** A file, and the stage of the run to which it belongs. Stages run one after another. */
export interface TimedFile {
  readonly path: string;
  readonly seconds: number;
  readonly stage: number;
  readonly workers: number;
}

const RECORD = new URL('test-times.json', import.meta.url);

export function readTimes(): TestTimes {
  return JSON.parse(readFileSync(RECORD, 'utf8')) as TestTimes;
}

/** Gives each file, longest first, to the part that then ends earliest. Every machine computes the same parts. */
export function divideFiles(
  files: readonly TimedFile[],
  count: number,
): { files: TimedFile[]; seconds: number }[] {
  const parts = Array.from({ length: count }, () => ({ files: [] as TimedFile[], seconds: 0 }));
  for (const file of files.toSorted(
    (a, b) => b.seconds - a.seconds || (a.path < b.path ? -1 : 1),
  )) {
    // At worst, the longest file of a stage runs alone, and the others share the workers.
    const ends = parts.map(({ files: others, seconds }) =>
      others.some(({ stage }) => stage === file.stage)
        ? seconds + file.seconds / file.workers
        : seconds + file.seconds,
    );
    const seconds = Math.min(...ends);
    const index = ends.indexOf(seconds);
    parts[index] = { files: [...(parts[index]?.files ?? []), file], seconds };
  }
  return parts;
}

/** Other files and the other column keep their times, so that one file can be recorded alone. */
export function mergeTimes(
  recorded: TestTimes,
  measured: Readonly<Record<string, number>>,
  isFull: boolean,
): TestTimes {
  const times = { ...recorded };
  for (const [file, exact] of Object.entries(measured)) {
    const [ci, full] = times[file] ?? [0, 0];
    const seconds = Math.round(exact);
    times[file] = isFull ? [ci, seconds] : [seconds, full];
  }
  const slow = Object.entries(times).filter(
    ([file, [ci, full]]) => ci + full > 0 && existsSync(new URL(`../${file}`, import.meta.url)),
  );
  return Object.fromEntries(slow.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

export default class TimesReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    if (module.state() !== 'passed') return;
    const measured = { [module.relativeModuleId]: module.diagnostic().duration / 1000 };
    const times = mergeTimes(readTimes(), measured, process.env['HERMES_THOROUGH'] === '1');
    const lines = Object.entries(times).map(([file, both]) => `  "${file}": [${both.join(', ')}]`);
    writeFileSync(RECORD, `{\n${lines.join(',\n')}\n}\n`);
  }
}
