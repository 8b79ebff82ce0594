/** Records a run in a guest, and returns what `record-run.ts` returns for a run on this machine. */
import { existsSync, writeFileSync } from 'node:fs';
import { readHistory } from '../../history/read.ts';
import { UserError } from '../../base/user-error.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { BestEffort } from '../../runner/run/best-effort.ts';
import { buildHeader } from '../../runner/plan/history-header.ts';
import type { Recording, RunToRecord } from '../../runner/run/record-run.ts';
import type { Progress, RunRecord } from '../../runner/run/run-record.ts';
import { Tally } from '../../runner/run/load/tally.ts';
import { writeExactRecord } from './exact-record.ts';
import { consoleLines, PROGRAM_EXIT } from './guest-failure.ts';
import { GuestError } from './guest.ts';
import type { Frame } from './protocol.ts';
import { runGuest } from './run-guest.ts';
import type { Snapshot } from './snapshot-cache.ts';
import { ensureSnapshot, planSnapshot } from './take-snapshot.ts';

const CONSOLE_LINES = 20;

/** Rebuilds the state of the guest's runner from its frames and its history. */
class Follower {
  readonly tally = new Tally();
  last: Extract<Frame, { type: 'progress' }> | undefined;
  done: Extract<Frame, { type: 'done' }> | undefined;
  readonly #pending = new Map<HistoryEvent['process'], HistoryEvent>();

  get progress(): Progress {
    const { tally, last } = this;
    return { phase: 'working', timeNs: 0, faults: [], ...last, tally, status: new Map() };
  }

  /** The tally leaves out the final reads, which follow the number of invocations that the guest has reported. */
  takeHistory(text: string): void {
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
    const none = { notRecovered: [], notServed: [], crashes: [], changes: [], deferredChecks: [] };
    const partial = { ...none, faults, durationNs, violation, interrupted: false, notes: [] };
    return { ...(this.done?.record ?? partial), tally: this.tally };
  }
}

/** A guest that exits or hangs gives a recording whose verdict is unknown. Throws a `UserError` if its program cannot start. */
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
  let snapshot: Snapshot | undefined;
  let sha256: string | undefined;
  let ending: Partial<RunRecord> | undefined;
  try {
    onPhase("the guest's files");
    const recipe = await planSnapshot(plan, setup);
    const [found, snapshotDir] = await ensureSnapshot(recipe, { onPhase, signal });
    snapshot = found;
    onPhase('resuming the snapshot of the cluster');
    const onHistory = (text: string): void => follower.takeHistory(text);
    const guest = { snapshotDir, memoryMb: found.memoryMb, message, into: directory.dir };
    sha256 = await runGuest({ ...guest, signal, onFrame, onHistory });
  } catch (error) {
    if (error instanceof GuestError) {
      await writeAtomically(`${directory.dir}/console.log`, [error.console]);
      // A program that exits while the guest boots would do so with every seed.
      if (snapshot === undefined && error.message.startsWith(PROGRAM_EXIT))
        throw new UserError(
          `${error.message}.`,
          `If the guest lacks a file of this machine, add it with --guest-file PATH. Its console is in ${directory.dir}/console.log.`,
        );
      const text = error.message;
      const log = consoleLines(error.console).slice(-CONSOLE_LINES);
      const hint = `Its console is in ${directory.dir}/console.log.`;
      ending = { gone: { type: 'gone', text, log, hint, timeNs: follower.progress.timeNs } };
    } else if (error === options.interrupt.reason && follower.last) ending = { interrupted: true };
    else throw error;
  }
  const header = { hermes: 1, ...buildHeader(plan, setup.context.workload) };
  if (!existsSync(directory.history))
    writeFileSync(directory.history, `${JSON.stringify(header)}\n`);
  if (snapshot)
    await writeExactRecord(directory.dir, { snapshot, sha256: sha256 ?? null, message });
  const record = follower.toRecord();
  return {
    runRecord: { ...record, ...ending, notes: [...run.warnings, ...record.notes] },
    history: (await readHistory(directory.history)).history,
    loopDelay: { p50Ms: 0, p99Ms: 0, maxMs: 0 },
    beganUs: 0,
    complete: true,
    attempts: new BestEffort(),
    traceHash: sha256?.slice(0, 16),
  };
}
