/** Installs the clock stub in one process's vDSO, updates its errors and reads its measurements. */
import { readFileSync } from 'node:fs';
import type { ClockErrors } from './clock-errors.ts';
import { CODE, decodeTable, encodeTable, RECORD_UNIT_NS, type StubTable } from './clock-stub.ts';
import { implementsError, nextMonotonic, nextWall, TRUE_CLOCK } from './next-setting.ts';
import { type ProcessMemory, withMemory } from './process-memory.ts';
import { planLayout, type VdsoLayout } from './vdso-layout.ts';

const AT_EXECFN = 31n;
const PAGE_BYTES = 4096;
const RECORD_BYTES = 8;

export class ProcessClock {
  readonly #pid: number;
  readonly #memory: ProcessMemory;
  readonly #base: number;
  readonly #layout: VdsoLayout;
  /** The stub's table, or undefined if the stub is not installed. */
  readonly #table: StubTable | undefined;

  /** Calls `use` with a process's clock. Returns undefined if the process has no vDSO or has exited. */
  static with<T>(pid: number, use: (clock: ProcessClock) => T): T | undefined {
    return withMemory(pid, (memory) => use(new ProcessClock(pid, memory)));
  }

  private constructor(pid: number, memory: ProcessMemory) {
    this.#pid = pid;
    this.#memory = memory;
    this.#base = memory.vdso.address;
    const image = memory.read(this.#base, memory.vdso.size);
    this.#layout = planLayout(image);
    const installed = this.#layout.jumps.every(({ offset, bytes }) =>
      bytes.equals(image.subarray(offset, offset + bytes.length)),
    );
    this.#table = installed ? decodeTable(image.subarray(this.#layout.table)) : undefined;
  }

  get installed(): boolean {
    return this.#table !== undefined;
  }

  /** Returns whether the process already has these errors. */
  has(errors: ClockErrors): boolean {
    const { sequence = 0n, wall = TRUE_CLOCK, monotonic = TRUE_CLOCK } = this.#table ?? {};
    // A child that was forked during an update inherits a locked table, which another update unlocks.
    if (sequence % 2n === 1n) return false;
    return implementsError(wall, errors.wall) && implementsError(monotonic, errors.monotonic);
  }

  /**
   * Installs the stub with no errors. The process must be stopped, with its threads at `programCounters`. Returns false
   * if a thread would resume in the middle of one of the new jump instructions.
   */
  install(programCounters: readonly number[]): boolean {
    const { code, jumps } = this.#layout;
    const overwritten = (pc: number): boolean =>
      jumps.some(({ offset, bytes }) => pc > offset && pc < offset + bytes.length);
    if (programCounters.some((pc) => overwritten(pc - this.#base))) return false;
    const record = BigInt(this.#findRecord());
    const table = encodeTable({ sequence: 0n, record, wall: TRUE_CLOCK, monotonic: TRUE_CLOCK });
    this.#memory.write(this.#base + code, Buffer.concat([CODE, table]));
    for (const { offset, bytes } of jumps) this.#memory.write(this.#base + offset, bytes);
    return true;
  }

  /** Replaces the errors of an installed stub. The process may be running. */
  update(errors: ClockErrors): void {
    if (this.#table === undefined) return;
    const write = (table: StubTable): void =>
      this.#memory.write(this.#base + this.#layout.table, encodeTable(table));
    const locked = { ...this.#table, sequence: this.#table.sequence | 1n };
    write(locked);
    // The time is read under the lock, so that no thread has seen a later time with the old drift.
    const updated = {
      ...locked,
      wall: nextWall(locked.wall, errors.wall, BigInt(Date.now()) * 1_000_000n),
      monotonic: nextMonotonic(locked.monotonic, errors.monotonic, process.hrtime.bigint()),
    };
    write(updated);
    write({ ...updated, sequence: locked.sequence + 1n });
  }

  /** Returns and resets the largest errors that the stub has returned to the process. */
  takeMeasurement(): { readonly wallNs: number; readonly monotonicNs: number } {
    if (this.#table === undefined) return { wallNs: 0, monotonicNs: 0 };
    const address = Number(this.#table.record);
    const record = this.#memory.read(address, RECORD_BYTES);
    this.#memory.write(address, Buffer.alloc(RECORD_BYTES));
    return {
      wallNs: record.readUInt32LE(0) * RECORD_UNIT_NS,
      monotonicNs: record.readUInt32LE(4) * RECORD_UNIT_NS,
    };
  }

  /**
   * Returns an address at which the stub can record its measurements, since the process cannot write to its vDSO. The
   * kernel leaves the top eight bytes of the initial stack unused, directly above the name of the executable.
   */
  #findRecord(): number {
    const auxv = readFileSync(`/proc/${this.#pid}/auxv`);
    for (let entry = 0; entry < auxv.length; entry += 16) {
      if (auxv.readBigUInt64LE(entry) !== AT_EXECFN) continue;
      const name = Number(auxv.readBigUInt64LE(entry + 8));
      const address = name + this.#memory.read(name, PAGE_BYTES).indexOf(0) + 1;
      if ((address + RECORD_BYTES) % PAGE_BYTES === 0) return address;
    }
    throw new Error(`process ${this.#pid} has an unexpected stack layout`);
  }
}
