/**
 * Counts a node's disk steps, and stops the disk before one of them. Once a trap has tripped, that request and all later
 * steps are held. They are aborted if the node is killed, and otherwise performed late, as a stalled disk would.
 */
import { constants } from 'node:os';
import { matchesStep, type Trap } from '../../../nemesis/disk-steps.ts';
import type { Counters } from '../../../nemesis/fault-site.ts';
import type { FileSystem } from '../fs/file-system.ts';
import type { Inode } from '../fs/inode.ts';
import { isKilled, KILL_POLL_MS } from './failure-injector.ts';
import type { Operations } from './operations.ts';
import { type FuseRequest, OPCODE } from './protocol.ts';
import { StepNames } from './step-names.ts';

/** The disk resumes after this long, so that a node is not blocked forever if the run that set the trap has died. */
const MAX_HOLD_MS = 20_000;
/** A caller that is not visible, as in another container, counts as killed this long after the stall and a signal. */
const KILL_DELAY_MS = 1000;
/** A system that names its files after its keys would otherwise have an unbounded number of steps. */
const MAX_STEPS = 500;

interface ArmedTrap extends Trap {
  readonly armedAtMs: number;
  /** Resolves with the step when the stall has ended, or without one when the trap is removed. */
  readonly result: PromiseWithResolvers<string | undefined>;
  /** The steps that have counted toward `skips`. */
  readonly passed: Set<string>;
  tripped?: { readonly file: Inode; readonly atMs: number; readonly poll: NodeJS.Timeout };
}

export class StepTrap {
  readonly #fs: FileSystem;
  readonly #perform: Operations;
  readonly #agentPid: number;
  /** The held requests by id, with the time at which their caller received a signal. */
  readonly #held = new Map<bigint, { readonly request: FuseRequest; signalledAtMs?: number }>();
  readonly #known = new Set<string>();
  /** It is undefined until the first request about steps, so that other runs do not pay for naming them. */
  #names: StepNames | undefined;
  #counts: Record<string, number> = {};
  #trap: ArmedTrap | undefined;
  /** The file at which the node was last killed. */
  #lastFile: Inode | undefined;

  constructor(fs: FileSystem, perform: Operations, agentPid: number) {
    this.#fs = fs;
    this.#perform = perform;
    this.#agentPid = agentPid;
  }

  get isTripped(): boolean {
    return this.#trap?.tripped !== undefined;
  }

  /** Performs a request from the kernel, or holds it. */
  handle(request: FuseRequest): void {
    if (request.opcode === OPCODE.interrupt) {
      const held = this.#held.get(request.body.readBigUInt64LE(0));
      if (held !== undefined) held.signalledAtMs = performance.now();
    }
    const step = this.#count(request);
    if (step !== undefined && !this.isTripped) this.#check(step, request);
    if (step === undefined || !this.isTripped) return this.#perform(request);
    this.#held.set(request.unique, { request: request.copy() });
  }

  /** Replaces the trap, and returns how often each step has occurred since the previous call. */
  replace(trap: Trap | undefined, wasKilled: boolean): Counters {
    this.#names ??= new StepNames(this.#fs);
    if (wasKilled) {
      this.abortHeld();
      this.#lastFile = this.#trap?.tripped?.file;
      this.#names.restart();
    }
    this.#remove();
    this.#trap = trap && {
      ...trap,
      armedAtMs: performance.now(),
      result: Promise.withResolvers(),
      passed: new Set(),
    };
    const counts = this.#counts;
    this.#counts = {};
    return counts;
  }

  /** Resolves with the step before which the disk has stopped. A trap that does not trip in time is removed. */
  async wait(timeoutMs: number): Promise<string | undefined> {
    const trap = this.#trap;
    const timer = setTimeout(() => {
      if (this.#trap === trap && !this.isTripped) this.#remove();
    }, timeoutMs);
    return Promise.resolve(trap?.result.promise).finally(() => clearTimeout(timer));
  }

  /** Aborts the held requests of a node that has been killed. */
  abortHeld(): void {
    for (const { request } of this.#held.values()) this.#abort(request);
  }

  #count(request: FuseRequest): string | undefined {
    const step = request.pid === this.#agentPid ? undefined : this.#names?.name(request);
    if (step === undefined) return undefined;
    if (this.#known.size < MAX_STEPS) this.#known.add(step);
    if (this.#known.has(step)) this.#counts[step] = (this.#counts[step] ?? 0) + 1;
    return step;
  }

  #check(step: string, request: FuseRequest): void {
    const trap = this.#trap;
    if (trap === undefined || !matchesStep(trap.step, step)) return;
    const atMs = performance.now();
    const file = this.#fs.inode(request.inodeId);
    if (atMs - trap.armedAtMs < (trap.delaysMs?.[step] ?? 0)) return;
    if (trap.sameFile && file !== this.#lastFile) return;
    if (trap.passed.size === 0 && trap.usual?.includes(step)) return;
    if (trap.passed.add(step).size <= (trap.skips ?? 0)) return;
    trap.tripped = { file, atMs, poll: setInterval(() => this.#poll(trap, atMs), KILL_POLL_MS) };
    setTimeout(() => trap.result.resolve(step), trap.stallMs);
  }

  /** A killed process cannot exit while it waits for a response, but a live one must never see the error. */
  #poll({ stallMs = 0 }: Trap, trippedAtMs: number): void {
    const nowMs = performance.now();
    for (const { request, signalledAtMs } of this.#held.values()) {
      if (signalledAtMs === undefined) continue;
      const isOverdue = nowMs > Math.max(signalledAtMs, trippedAtMs + stallMs) + KILL_DELAY_MS;
      if (isKilled(request.pid) ?? isOverdue) this.#abort(request);
    }
    if (nowMs > trippedAtMs + MAX_HOLD_MS) this.#remove();
  }

  #abort(request: FuseRequest): void {
    this.#held.delete(request.unique);
    // The kernel has already copied the data of a write into its own pages.
    if (request.opcode === OPCODE.write) this.#fs.inode(request.inodeId).reverted = true;
    request.respond(constants.errno.EINTR);
  }

  #remove(): void {
    clearInterval(this.#trap?.tripped?.poll);
    this.#trap?.result.resolve(undefined);
    this.#trap = undefined;
    for (const { request } of this.#held.values()) this.#perform(request);
    this.#held.clear();
  }
}
