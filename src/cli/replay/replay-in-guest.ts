/** Implements `hermes replay` for a run of `--exact`. An identical replay has the run's own files, so it stores none. */
import { createInterface } from 'node:readline';
import { raceAbort } from '../../base/aborted.ts';
import { duration } from '../../base/format.ts';
import { printable } from '../../base/printable.ts';
import { UserError } from '../../base/user-error.ts';
import { findKnownFailures, revealUnknown } from '../../checkers/known-failures.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import { readExactRecord } from '../../extensions/exact/exact-record.ts';
import type { Guest } from '../../extensions/exact/guest.ts';
import type { Frame } from '../../extensions/exact/protocol.ts';
import { type Divergence, replayExactly } from '../../extensions/exact/replay-exactly.ts';
import { readRun } from '../../runner/run/results/read-run.ts';
import { restoreSetup } from '../../extensions/extensions.ts';
import { readHistory } from '../../history/read.ts';
import { formatKnown } from '../../report/known-text.ts';
import { describeDivergence, formatRun } from '../../report/run-text.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import type { Replayed, ReplayOptions } from './replay-options.ts';

const PROGRESS_NS = 3e9;

/** Returns undefined if the run was not recorded with `--exact`. */
export async function replayInGuest(options: ReplayOptions): Promise<Replayed | undefined> {
  const { shellAt, print } = options;
  const note = options.silent ? () => {} : options.note;
  const { directory, plan, results } = await readRun(options.run, options.store);
  const record = await readExactRecord(directory.dir);
  if (record === undefined && shellAt !== undefined)
    throw new UserError(
      `--shell-at needs a run of --exact, but ${directory.dir} is not one.`,
      'Record one with hermes fuzz --exact.',
    );
  if (record === undefined) return undefined;
  using signals = listenToSignals(() => {});
  const signal = AbortSignal.any([signals.interrupt, signals.abort]);
  const totalMs = results?.durationMs ?? plan.timeLimitMs;
  let reportedNs = 0;
  let greeting: Frame | undefined;
  const divergence = await replayExactly(directory, record, {
    shellAt,
    signal,
    restoreSetup: () => restoreSetup(plan, undefined),
    onPhase: (phase) => note(`  ${phase}`),
    onFrame(frame) {
      greeting = frame;
      if (frame.type !== 'progress' || frame.timeNs < reportedNs + PROGRESS_NS) return;
      reportedNs = frame.timeNs;
      note(`  identical for ${duration(reportedNs / 1e6)} of ${duration(totalMs)}`);
    },
    onStop(guest) {
      print(`✔ identical up to event ${shellAt}; time passes only while a command runs`);
      return converse(guest, greeting as Frame, print, signal);
    },
  });
  const same = divergence === undefined;
  const comparison = { of: directory.dir, before: results?.valid ?? null, same, divergence };
  const replay = { ...comparison, otherVersion: false, notes: [] };
  if (same && shellAt !== undefined) return { valid: true, document: { replay } };
  let valid: Verdict['valid'] = 'unknown';
  if (same && results !== undefined) {
    const { history } = await readHistory(directory.history);
    const stored = { ...results, operations: results.ops } as Verdict;
    const verdict = revealUnknown(stored, options.knownSignatures);
    const known = findKnownFailures(verdict, options.knownSignatures);
    valid = known === undefined ? verdict.valid : true;
    const current = { files: { ...results.files, dir: directory.dir }, exact: { verified: true } };
    print(formatRun({ plan, verdict, history, results: { ...results, ...current } }, options));
    for (const line of formatKnown(known ? [{ ...verdict, known }] : [])) print(line);
  }
  print(same ? `✔ identical to ${directory.dir}` : formatDivergence(divergence));
  return { valid, document: { valid, ...(same && results), replay } };
}

function formatDivergence({ event, recorded, replayed }: Divergence): string {
  const lines = [`  recorded  ${recorded ?? 'no event'}`, `  replayed  ${replayed ?? 'no event'}`];
  const heading = `? the replay ${describeDivergence(event)}`;
  return event === null ? heading : [heading, ...lines.map((line) => printable(line))].join('\n');
}

/** Passes each line of stdin to the guest's shell, until `exit` or the end of the input. */
async function converse(
  guest: Guest,
  first: Frame,
  print: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const output = process.stdin.isTTY ? process.stdout : undefined;
  const input = createInterface({ input: process.stdin, output });
  // On a terminal, readline receives Ctrl-C as a key.
  input.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  let isOpen = true;
  input.on('close', () => (isOpen = false));
  const lines = input[Symbol.asyncIterator]();
  const show = (frame: Frame): void => {
    if (frame.type !== 'output') return;
    const text = frame.text.replaceAll(/[^\t\n]+/g, (part) => printable(part));
    if (text !== '') print(text.replace(/\n$/, ''));
    input.setPrompt(`guest:${printable(frame.prompt)}# `);
  };
  try {
    for (show(first); ;) {
      if (isOpen) input.prompt();
      const { done, value } = await raceAbort(lines.next(), signal);
      if (done || value.trim() === 'exit') return;
      await guest.send(value);
      for await (const [frame] of guest.frames(signal)) show(frame);
    }
  } finally {
    input.close();
  }
}
