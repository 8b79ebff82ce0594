/** Records the faults that `hermes cluster` injects during a run. They meet no requirement, because the run has not planned them. */
import type { ManualFault } from '../../../cluster/system.ts';
import type { Recorder } from '../../../history/recorder.ts';
import { type FaultRecord, toNemesisValue } from './fault-record.ts';
import { applyReport, type FaultState, initialState } from './fault-state.ts';
import type { RunClock } from '../run-clock.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';

interface RecordedRun {
  readonly recorder: Pick<Recorder, 'nemesis'>;
  readonly clock: Pick<RunClock, 'nowNs'>;
}

type OnChange = (record: FaultRecord, phase: 'start' | 'stop') => void;

export class ManualFaults {
  readonly #run: RecordedRun;
  readonly #onChange: OnChange;
  readonly #entries = new Map<number, FaultState>();
  #hasStarted = false;

  constructor(run: RecordedRun, onChange: OnChange) {
    this.#run = run;
    this.#onChange = onChange;
  }

  get records(): readonly FaultRecord[] {
    return [...this.#entries.values()];
  }

  listActive(): readonly FaultRecord[] {
    return this.records.filter(({ stopNs }) => stopNs === undefined);
  }

  /** The faults that are already active begin with the history. */
  start(): void {
    this.#hasStarted = true;
    for (const entry of this.#entries.values()) this.#record(entry, 'start');
  }

  take({ phase, fault, report }: ManualFault): void {
    // The supervisor repeats the active faults when a run begins to listen.
    if (phase === 'start' && this.#entries.has(fault.id)) return;
    if (phase === 'start') this.#entries.set(fault.id, initialState({ ...fault, ...ON_SCHEDULE }));
    const entry = this.#entries.get(fault.id);
    if (entry === undefined) return;
    applyReport(entry, report);
    if (this.#hasStarted) this.#record(entry, phase);
    else if (phase === 'stop') this.#entries.delete(fault.id);
  }

  #record(entry: FaultState, phase: 'start' | 'stop'): void {
    const nowNs = this.#run.clock.nowNs();
    if (phase === 'start') Object.assign(entry, { startNs: nowNs, startedBy: 'user' });
    else Object.assign(entry, { endNs: nowNs, stopNs: nowNs, endedBy: 'user' });
    this.#run.recorder.nemesis(`${phase} ${entry.fault.kind}`, toNemesisValue(entry, phase));
    this.#onChange(entry, phase);
  }
}
