/** Chooses the quick tests by their recorded times. As a vitest reporter, this module refreshes the record. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';

/** The seconds that each slow file takes, including its hooks. Other files are not listed. */
export type TestTimes = Readonly<Record<string, number>>;

const RECORD = new URL('test-times.json', import.meta.url);
const SLOW_SECONDS = 1;

export function readTimes(): TestTimes {
  return JSON.parse(readFileSync(RECORD, 'utf8')) as TestTimes;
}

/** Returns the files that are not slow, and the fastest one of each directory that has only slow files. */
export function selectQuick(files: readonly string[], times: TestTimes): string[] {
  return [...Map.groupBy(files, dirname).values()].flatMap((siblings) => {
    const quick = siblings.filter((file) => !(file in times));
    if (quick.length > 0) return quick;
    return siblings.toSorted((a, b) => (times[a] ?? 0) - (times[b] ?? 0)).slice(0, 1);
  });
}

/** Files that were not measured keep their times, so that one file can be recorded alone. */
export function mergeTimes(recorded: TestTimes, measured: TestTimes): TestTimes {
  const slow = Object.entries({ ...recorded, ...measured })
    .filter(([file]) => existsSync(new URL(`../${file}`, import.meta.url)))
    .filter(([, seconds]) => seconds >= SLOW_SECONDS)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(slow.map(([file, seconds]) => [file, Math.round(seconds)]));
}

export default class TimesReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const measured = modules
      .filter((module) => module.state() === 'passed')
      .map((module) => [module.relativeModuleId, module.diagnostic().duration / 1000] as const);
    const times = mergeTimes(readTimes(), Object.fromEntries(measured));
    writeFileSync(RECORD, `${JSON.stringify(times, null, 2)}\n`);
  }
}
