import { renameSync, writeFileSync } from 'node:fs';
import { type FaultEngine, rejectionReport } from '../../nemesis/engine.ts';
import { FAULT_KINDS, type Injection, type FaultReport } from '../../nemesis/fault.ts';
import { toPromise } from '../../nemesis/work.ts';
import type { ManualFault } from '../system.ts';

/** The number of attempts to heal a fault whose run has disconnected, and the delay between them. */
const HEAL_ATTEMPTS = 5;
const HEAL_RETRY_DELAY_MS = 500;
/** Manual faults get ids from this number upward, above those of any schedule. */
const FIRST_MANUAL_ID = 1_000_001;

/** Tracks a cluster's active faults. Scheduled faults are healed when the run that injected them disconnects. */
export class ActiveFaults {
  /** Called when a manual fault has been injected or healed, so that a run can record it. */
  onManualFault: (change: ManualFault) => void = () => {};
  readonly #manual = new Map<number, ManualFault>();
  readonly #engine: FaultEngine;
  readonly #file: string;
  readonly #stopping: AbortSignal;
  readonly #active = new Map<number, { fault: Injection; run: object | undefined }>();
  #nextManualId = FIRST_MANUAL_ID;

  /** @param file The file in which the list is persisted, so that it survives a crash of the supervisor. */
  constructor(engine: FaultEngine, file: string, stopping: AbortSignal) {
    this.#engine = engine;
    this.#file = file;
    this.#stopping = stopping;
  }

  get list(): readonly Injection[] {
    return [...this.#active.values()].map(({ fault }) => fault);
  }

  /** The injections of the manual faults that are active. */
  get manual(): readonly ManualFault[] {
    return [...this.#manual.values()];
  }

  /**
   * Injects a fault received on the control socket. An id of 0 marks a manual fault, which stays active after the
   * caller (`run`) disconnects.
   */
  async inject(request: unknown, run: object): Promise<FaultReport> {
    const value = parseFault(request);
    const isManual = value.id === 0;
    const fault = isManual ? { ...value, id: this.#nextManualId++ } : value;
    // A duplicate id is rejected even while the earlier fault is being healed, because the end of that healing would
    // remove the new fault from the list.
    if (this.#active.has(fault.id))
      return rejectionReport(fault, `fault ${fault.id} is already active`);
    this.#active.set(fault.id, { fault, run: isManual ? undefined : run });
    this.#write();
    const report = await toPromise(this.#engine.inject(fault));
    if (report.error !== undefined) this.#forget(fault.id);
    else if (isManual) {
      const injection = { phase: 'start', fault, report } as const;
      this.#manual.set(fault.id, injection);
      this.onManualFault(injection);
    }
    return report;
  }

  async undo(id: number): Promise<FaultReport> {
    const report = await toPromise(this.#engine.undo(id));
    // A fault that could not be healed stays listed, so that `heal` can retry it.
    if (report.left === true) return report;
    const injection = this.#manual.get(id);
    this.#forget(id);
    if (injection !== undefined) this.onManualFault({ ...injection, phase: 'stop', report });
    return report;
  }

  /** Heals the faults of a run that has finished or crashed. */
  async healFaultsOfRun(run: object): Promise<void> {
    const faultsOfRun = [...this.#active].filter(([, on]) => on.run === run);
    await Promise.all(faultsOfRun.map(([id]) => this.#healWithRetries(id)));
  }

  async #healWithRetries(id: number): Promise<void> {
    for (let tries = 0; tries < HEAL_ATTEMPTS && !this.#stopping.aborted; tries++) {
      const report = await this.undo(id);
      if (report.left !== true) return;
      process.stderr.write(`fault ${id}: ${report.error}\n`);
      await new Promise((resolve) => setTimeout(resolve, HEAL_RETRY_DELAY_MS));
    }
  }

  #forget(id: number): void {
    this.#active.delete(id);
    this.#manual.delete(id);
    this.#write();
  }

  #write(): void {
    if (this.#stopping.aborted) return;
    writeFileSync(`${this.#file}.new`, `${JSON.stringify(this.list)}\n`);
    renameSync(`${this.#file}.new`, this.#file);
  }
}

/** Validates a fault received over RPC. Throws if it is malformed. */
function parseFault(value: unknown): Injection {
  const { id, kind, nodes, links, params = {} } = (value ?? {}) as Partial<Injection>;
  const isValid =
    Number.isSafeInteger(id) &&
    FAULT_KINDS.some((each) => each === kind) &&
    Array.isArray(nodes) &&
    Array.isArray(links) &&
    links.every((link: unknown) => Array.isArray(link) && link.length === 2);
  if (!isValid) throw new Error('malformed fault');
  return { ...(value as Injection), params };
}
