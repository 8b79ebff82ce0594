/**
 * The lines below the verdict on a run: faults and what they did, how clients were served, where the files are, and
 * commands to paste.
 */
import { basename, relative } from 'node:path';
import { count, duration, plural } from '../base/figures.ts';
import type { Results } from '../harness/runner/results.ts';
import type { FuzzResult } from '../harness/runner/fuzz-run.ts';
import type { KindService } from '../harness/runner/service.ts';
import { outcomeTexts } from '../harness/runner/tally.ts';
import { judgedLateText, seenText } from './seen-text.ts';
import { aligned, type Line, wantsColor, withText } from './text.ts';
import { verdictLine, verdictText } from './verdict-text.ts';

/** A run in text: in full, or in one line as part of a batch. `seeItFail`: a command that shows a failure. */
export function runText(
  { verdict, history, results }: FuzzResult,
  full: boolean,
  seeItFail?: string,
): string {
  if (!full) return `seed ${results.seed}   ${verdictLine(verdict)}`;
  return verdictText({
    verdict,
    history,
    more: runLines(results, seeItFail),
    color: wantsColor(process.stdout, process.env),
  });
}

/** The program that was tested, with what distinguishes it from other builds. */
function buildText({ system, build }: Results): string | undefined {
  if (build === undefined) return undefined;
  return `${[system, build.version].filter(Boolean).join(' ')}, ${build.path} (sha256 ${build.sha256.slice(0, 12)}…)`;
}

/** Lines that stand below the verdict. */
export function runLines(results: Results, seeItFail?: string): Line[] {
  return withText([
    ['caveat', results.caveat],
    ...logRows(results),
    ['tested', buildText(results)],
    ['clients', clientsText(results)],
    ...operationRows(results),
    ...errorRows(results),
    ['cut short', results.interrupted ? 'what was recorded until then was judged' : undefined],
    ['seen', seenText(results)],
    ['at the end', judgedLateText(results)],
    ...faultRows(results),
    ...results.skipped.map(
      ({ kind, reason }, i) => [i === 0 ? 'skipped' : '', `${kind}: ${reason}`] as const,
    ),
    ['served', servedText(results)],
    ['views', viewsText(results)],
    ['leaders', leadersText(results)],
    ['recorder', recorderText(results)],
    ['noted', results.notes.join('; ') || undefined],
    ['left over', results.left.join('; ') || undefined],
    ['files', filesText(results)],
    ['again', results.again],
    ['smaller', results.valid === false ? `hermes shrink ${placeOf(results)}` : undefined],
    ['see it fail', seeItFail],
  ]);
}

/** The folder of the run; relative, if it lies below the working directory. */
function placeOf({ files }: Results): string {
  const dir = files['dir'] ?? '';
  const below = relative('.', dir);
  return `${below.startsWith('..') ? dir : below || '.'}/`;
}

function filesText(results: Results): string {
  const place = placeOf(results);
  const seen = ['report', 'throughput']
    .flatMap((name) => results.files[name] ?? [])
    .map((path) => basename(path));
  return seen.length === 0 ? place : `${place} (${seen.join(', ')})`;
}

/** The clients' operations by outcome, and the number of reads at the end. */
function clientsText({ outcomes, durationMs, finalReads, finalWrite }: Results): string {
  const own = Object.values(outcomes).reduce((sum, n) => sum + n, 0);
  const each = outcomeTexts(outcomes).join(', ');
  const last =
    finalReads > 0 ? `; then ${plural(finalReads, 'read')}, every key on every node` : '';
  const write = finalWrite?.node ? `; a final write on ${finalWrite.node}` : '';
  return `${plural(own, 'operation')} in ${duration(durationMs)}: ${each}${last}${write}`;
}

/** A table with the outcomes and latencies of each operation. */
function operationRows({ operations }: Results): Line[] {
  const entries = Object.entries(operations);
  if (entries.length === 0) return [];
  const hasMismatch = entries.some(([, { mismatch }]) => mismatch > 0);
  const outcomes = ['ok', ...(hasMismatch ? (['mismatch'] as const) : []), 'fail', 'info'] as const;
  const latency = (ms: number | null): string => (ms === null ? '-' : duration(ms));
  const rows = entries.map(([f, figures]) => [
    f,
    ...outcomes.map((outcome) => count(figures[outcome])),
    latency(figures.p50Ms),
    latency(figures.p99Ms),
  ]);
  const table = aligned([['operation', ...outcomes, 'median', 'p99'], ...rows], [1, 2, 3, 4, 5, 6]);
  return table.map((row, i) => [i === 0 ? 'outcomes' : '', row]);
}

const SHOWN_ERRORS = 3;

/** The most frequent client errors, with their counts. */
function errorRows({ errors }: Results): Line[] {
  const rows = errors.slice(0, SHOWN_ERRORS).map((each) => `${count(each.count)} × ${each.error}`);
  const hidden = errors.length - SHOWN_ERRORS;
  if (hidden > 0) rows.push(`and ${plural(hidden, 'other error')} (see results.json)`);
  return rows.map((row, i) => [i === 0 ? 'errors' : '', row]);
}

/** The end of each node's log, if the cluster did not recover. */
export function logRows({ logs = {} }: Results): Line[] {
  return Object.entries(logs).flatMap(([node, lines]) =>
    lines.map((line, i): Line => [i === 0 ? `log of ${node}` : '', line]),
  );
}

/** A line for each kind of fault: `kill       3/3 bit  gap 610 ms  back 1.02 s, worst 1.40 s`. */
function faultRows({ faultKinds }: Results): Line[] {
  return faultKinds.map((kind, i) => {
    const { begun, bitten, gapMs } = kind;
    const cells = [
      kind.kind.padEnd(10),
      `${count(bitten)}/${count(begun)} bit`.padEnd(8),
      `gap ${duration(gapMs)}`.padEnd(11),
      backText(kind),
    ];
    return [i === 0 ? 'faults' : '', cells.join(' ')];
  });
}

function backText(kind: KindService): string {
  const { recoveryMedianMs: median, recoveryWorstMs: worst, unrecovered } = kind;
  const missing = unrecovered === 0 ? '' : `${count(unrecovered)} never`;
  if (median === null || worst === null) return `back: ${missing}`;
  const back = median === 0 ? 'back at once' : `back ${duration(median)}`;
  const slowest = worst === median ? '' : `worst ${duration(worst)}`;
  return [back, slowest, missing].filter((part) => part !== '').join(', ');
}

/** The longest time for which clients of running nodes got nothing; undefined: none. */
export function servedText({ service }: Results): string | undefined {
  const { longestGapMs, longestGapNode } = service;
  return longestGapMs === 0
    ? undefined
    : `longest outage for clients ${duration(longestGapMs)} (${longestGapNode})`;
}

/** `n1 (term 1), n3 (term 2)`; of many the first and the last. */
export function leadersText({ leaders = [] }: Pick<Results, 'leaders'>): string | undefined {
  const names = leaders.map(({ node, of }) => `${node} (${of})`);
  if (names.length === 0) return undefined;
  return names.length <= MOST_LEADERS
    ? names.join(', ')
    : `${count(names.length)}, from ${names[0]} to ${names.at(-1)}`;
}

const MOST_LEADERS = 5;

function viewsText({ epochs }: Results): string | undefined {
  if (epochs === null || epochs.first === epochs.last) return undefined;
  return `${plural(epochs.last - epochs.first, 'view change')}, epoch ${epochs.first} to ${epochs.last}`;
}

/** Undefined unless the recorder itself was slow enough to matter. */
function recorderText({ recorder }: Results): string | undefined {
  const { p99Ms, maxMs } = recorder.loopDelay;
  return p99Ms < 20
    ? undefined
    : `its own event loop was late: p99 ${duration(p99Ms)}, at most ${duration(maxMs)} (this machine is busy)`;
}
