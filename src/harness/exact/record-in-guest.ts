/** Records a run in a guest, and returns what `record-run.ts` returns for a run on this machine. */
import { appendFileSync } from 'node:fs';
import { readHistory } from '../../history/read.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { BestEffort } from '../runner/best-effort.ts';
import { buildHeader } from '../runner/history-header.ts';
import type { Recording, RunToRecord } from '../runner/record-run.ts';
import type { Progress, RunRecord } from '../runner/run-record.ts';
import { Tally } from '../runner/tally.ts';
import { type ExactRecord, exactFile } from './exact-record.ts';
import { GuestError } from './guest.ts';
import { EXACT_FORMAT, type Frame } from './protocol.ts';
import { runGuest } from './run-guest.ts';
import type { Snapshot } from './snapshot-cache.ts';
import { ensureSnapshot, planSnapshot } from './take-snapshot.ts';

const CONSOLE_LINES = 20;

/** Rebuilds the state of the guest's runner from its frames and its history. */
class Follower {
  readonly tally = new Tally();
  last: Extract<Frame, { type: 'progress' }> | undefined;
  done: Extract<Frame, { type: 'done' }> | undefined;
  hasHistory = false;
  readonly #pending = new Map<HistoryEvent['process'], HistoryEvent>();

  get progress(): Progress {
    return {
      phase: 'working',
      timeNs: 0,
      faults: [],
      ...this.last,
      tally: this.tally,
      status: new Map(),
    };
  }

  /** The tally leaves out the final reads, which follow the number of invocations that the guest has reported. */
  takeHistory(text: string): void {
    this.hasHistory = true;
    for (const line of text.split('\n').slice(0, -1)) {
      const event = JSON.parse(line) as HistoryEvent;
      const invocation = this.#pending.get(event.process);
      this.#pending.delete(event.process);
      if (event.type === 'invoke' && this.tally.invoked < (this.last?.invoked ?? 0)) {
        this.#pending.set(event.process, event);
        this.tally.take(event, undefined);
      } else if (event.type !== 'invoke' && invocation !== undefined)
        this.tally.take(event, invocation);
    }
  }

  /** Returns the record of the run, as far as it got. */
  toRecord(): RunRecord {
    const { faults, timeNs: durationNs, violation } = this.progress;
    for (const text of this.done?.connectErrors ?? []) this.tally.takeConnectError(text);
    const empty = {
      notRecovered: [],
      notServed: [],
      crashes: [],
      changes: [],
      judgedLate: [],
      notes: [],
    };
    return {
      ...(this.done?.record ?? { ...empty, faults, durationNs, violation, interrupted: false }),
      tally: this.tally,
    };
  }
}

/** A guest that exits or hangs gives a recording whose verdict is unknown. */
export async function recordInGuest(run: RunToRecord): Promise<Recording> {
  const { plan, directory, options, observer, setup } = run;
  const signal = AbortSignal.any([options.interrupt, options.abort]);
  const onPhase = (phase: string): void => observer.onPhase?.(phase);
  const message = { plan, stopOnViolation: options.stopOnViolation === true };
  const follower = new Follower();
  const onFrame = (frame: Frame): void => {
    if (frame.type === 'phase') onPhase(frame.text);
    if (frame.type === 'done') follower.done = frame;
    if (frame.type !== 'progress') return;
    if (follower.last === undefined) observer.onRunning?.(() => follower.progress);
    if (frame.violation && !follower.last?.violation) observer.onViolation?.(frame.violation);
    follower.last = frame;
  };
  let [snapshot, sha256, ending]: [Snapshot?, string?, Partial<RunRecord>?] = [];
  try {
    onPhase("the guest's files");
    const [found, snapshotDir] = await ensureSnapshot(await planSnapshot(plan, setup), {
      onPhase,
      signal,
    });
    snapshot = found;
    onPhase('resuming the snapshot of the cluster');
    const onHistory = (text: string): void => follower.takeHistory(text);
    sha256 = await runGuest({
      ...snapshot,
      snapshotDir,
      message,
      into: directory.dir,
      signal,
      onFrame,
      onHistory,
    });
  } catch (error) {
    if (error instanceof GuestError) {
      await writeAtomically(`${directory.dir}/console.log`, [error.console]);
      const log = error.console.trim().split('\n').slice(-CONSOLE_LINES);
      ending = {
        gone: { type: 'gone', text: error.message, log, timeNs: follower.progress.timeNs },
      };
    } else if (error === options.interrupt.reason && follower.last !== undefined)
      ending = { interrupted: true };
    else throw error;
  }
  if (!follower.hasHistory)
    appendFileSync(
      directory.history,
      `${JSON.stringify({ hermes: 1, ...buildHeader(plan, setup.context.workload) })}\n`,
    );
  const exact: ExactRecord | undefined = snapshot && {
    format: EXACT_FORMAT,
    snapshot,
    sha256: sha256 ?? null,
    message,
  };
  if (exact !== undefined)
    await writeAtomically(exactFile(directory.dir), [`${JSON.stringify(exact)}\n`]);
  const record = follower.toRecord();
  return {
    runRecord: { ...record, ...ending, notes: [...run.warnings, ...record.notes] },
    history: (await readHistory(directory.history)).history,
    loopDelay: follower.done?.loopDelay ?? { p50Ms: 0, p99Ms: 0, maxMs: 0 },
    beganUs: 0,
    complete: true,
    attempts: new BestEffort(),
    traceHash: sha256?.slice(0, 16),
  };
}
