/** Formats the results of a soak test as tables of verdicts by seed and faults by kind. */
import { count, duration } from '../src/base/format.ts';
import type { FaultResult } from '../src/runner/run/results/results.ts';

/** The result of one run. */
export interface SoakRow {
  /** The injected bug, or a description of the run's parameters. */
  readonly name: string;
  readonly seed: number;
  /** Whether the run had the expected verdict. */
  readonly good: boolean;
  /** The verdict, or `error` if the run ended without one. */
  readonly valid: boolean | 'unknown' | 'error';
  /** A description of the anomaly, the reason for an unknown verdict, or the error. */
  readonly why: string;
  readonly ops: number;
  readonly seconds: number;
  readonly viewChanges: number;
  readonly faults: readonly Pick<
    FaultResult,
    'kind' | 'shape' | 'startMs' | 'bitten' | 'gapMs' | 'recoveryMs'
  >[];
  readonly skipped: readonly { readonly kind: string; readonly reason: string }[];
}

/** The statistics for one kind of fault over all runs. */
export interface SoakKind {
  readonly kind: string;
  readonly applied: number;
  readonly bitten: number;
  /** The recovery times in ms, or null if no recovery was observed. */
  readonly recoveryMedianMs: number | null;
  readonly recoveryWorstMs: number | null;
  readonly gapMedianMs: number | null;
  readonly gapWorstMs: number | null;
  /** The number of times that each shape was applied. */
  readonly shapes: Readonly<Record<string, number>>;
}

/** Groups the faults by kind, most frequent first. */
export function soakKinds(rows: readonly SoakRow[]): SoakKind[] {
  const faults = rows.flatMap((row) => row.faults).filter(({ startMs }) => startMs !== null);
  return [...new Set(faults.map(({ kind }) => kind))]
    .map((kind) => {
      const ofKind = faults.filter((fault) => fault.kind === kind);
      const recoveries = sorted(ofKind.map(({ recoveryMs }) => recoveryMs));
      const gaps = sorted(ofKind.map(({ gapMs }) => gapMs));
      return {
        kind,
        applied: ofKind.length,
        bitten: ofKind.filter(({ bitten }) => bitten).length,
        recoveryMedianMs: lowerMedian(recoveries),
        recoveryWorstMs: recoveries.at(-1) ?? null,
        gapMedianMs: lowerMedian(gaps),
        gapWorstMs: gaps.at(-1) ?? null,
        shapes: countShapes(ofKind),
      };
    })
    .toSorted((a, b) => b.applied - a.applied);
}

function sorted(times: readonly (number | null)[]): number[] {
  return times.filter((time) => time !== null).toSorted((a, b) => a - b);
}

function lowerMedian(times: readonly number[]): number | null {
  return times[Math.floor((times.length - 1) / 2)] ?? null;
}

function countShapes(faults: SoakRow['faults']): Record<string, number> {
  const names = [...new Set(faults.map(({ shape }) => shape))].toSorted();
  return Object.fromEntries(
    names.map((name) => [name, faults.filter(({ shape }) => shape === name).length]),
  );
}

export function formatVerdict(valid: SoakRow['valid']): string {
  return valid === true ? 'valid' : valid === false ? 'invalid' : valid;
}

/** Renders a summary, the faults by kind and one row per run as Markdown. */
export function soakMarkdown(title: string, rows: readonly SoakRow[]): string {
  const unexpected = rows.filter(({ good }) => !good);
  const ops = rows.reduce((sum, row) => sum + row.ops, 0);
  const minutes = rows.reduce((sum, row) => sum + row.seconds, 0) / 60;
  const skipped = new Map(rows.flatMap((row) => row.skipped).map((s) => [s.kind, s.reason]));
  return [
    `# ${title}`,
    '',
    `${count(rows.length)} runs, ${count(ops)} operations, ${minutes.toFixed(1)} minutes: ${unexpected.length === 0 ? 'all as expected.' : `${count(unexpected.length)} unexpected (${unexpected.map(({ seed }) => `seed ${seed}`).join(', ')}).`}`,
    '',
    ...kindTable(soakKinds(rows)),
    ...[...skipped].map(([kind, reason]) => `Skipped: ${kind} (${reason}).`),
    '',
    ...runTable(rows),
    '',
  ].join('\n');
}

function kindTable(kinds: readonly SoakKind[]): string[] {
  if (kinds.length === 0) return [];
  return [
    '| fault | applied | effective | median outage | worst outage | median recovery | worst recovery | shapes |',
    '| --- | --: | --: | --: | --: | --: | --: | --- |',
    ...kinds.map((kind) =>
      formatRow(
        kind.kind,
        count(kind.applied),
        count(kind.bitten),
        formatTime(kind.gapMedianMs),
        formatTime(kind.gapWorstMs),
        formatTime(kind.recoveryMedianMs),
        formatTime(kind.recoveryWorstMs),
        Object.entries(kind.shapes)
          .map(([shape, times]) => (shape === '' ? String(times) : `${shape} ${times}`))
          .join(', '),
      ),
    ),
    '',
  ];
}

function runTable(rows: readonly SoakRow[]): string[] {
  return [
    '| run | seed | verdict | operations | faults | view changes | time | |',
    '| --- | --: | --- | --: | --: | --: | --: | --- |',
    ...rows.map((row) =>
      formatRow(
        row.name,
        String(row.seed),
        formatVerdict(row.valid),
        count(row.ops),
        count(row.faults.filter(({ startMs }) => startMs !== null).length),
        count(row.viewChanges),
        `${row.seconds.toFixed(1)} s`,
        row.why.slice(0, 200),
      ),
    ),
  ];
}

function formatRow(...cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '/').replaceAll('\n', ' ')).join(' | ')} |`;
}

function formatTime(ms: number | null): string {
  return ms === null ? '–' : duration(ms);
}
