/**
 * Counts a node's disk operations, and stops the disk before one of them. Once a breakpoint has tripped, that request and all later
 * operations are held. They are aborted if the node is killed, and otherwise performed late, as a stalled disk would.
 */
import { constants } from 'node:os';
import { matchesDiskOperation, type Breakpoint } from '../../../nemesis/disk-operations.ts';
import type { Counters } from '../../../nemesis/fault-site.ts';
import { PENDING_FILE } from '../../target/shell-program.ts';
import type { FileSystem } from '../fs/file-system.ts';
import type { Inode } from '../fs/inode.ts';
import { isKilled, KILL_POLL_MS } from './failure-injector.ts';
import type { Operations } from './operations.ts';
import { type FuseRequest, OPCODE } from './protocol.ts';
import { OperationNames, toPattern } from './operation-names.ts';

/** The disk resumes after this long, so that a node is not blocked forever if the run that set the breakpoint has died. */
const MAX_HOLD_MS = 20_000;
/** A caller that is not visible, as in another container, counts as killed this long after the stall and a signal. */
const KILL_DELAY_MS = 1000;
/** A system that names its files after its keys would otherwise have an unbounded number of operations. */
const MAX_STEPS = 500;
const PENDING_PATTERN = toPattern(PENDING_FILE);

interface ArmedBreakpoint extends Breakpoint {
  readonly armedAtMs: number;
  /** Resolves with the operation when the stall has ended, or without one when the breakpoint is removed. */
  readonly result: PromiseWithResolvers<string | undefined>;
  /** The operations that have counted toward `skips`. */
  readonly passed: Set<string>;
  tripped?: { readonly file: Inode; readonly atMs: number; readonly poll: NodeJS.Timeout };
}

export class BreakpointHandler {
  readonly #fs: FileSystem;
  readonly #perform: Operations;
  readonly #agentPid: number;
  /** The held requests by id, with the time at which their caller received a signal. */
  readonly #held = new Map<bigint, { readonly request: FuseRequest; signalledAtMs?: number }>();
  readonly #known = new Set<string>();
  /** It is undefined until the first request about operations, so that other runs do not pay for naming them. */
  #names: OperationNames | undefined;
  #counts: Record<string, number> = {};
  #breakpoint: ArmedBreakpoint | undefined;
  /** The file at which the node was last killed. */
  #lastFile: Inode | undefined;

  constructor(fs: FileSystem, perform: Operations, agentPid: number) {
    this.#fs = fs;
    this.#perform = perform;
    this.#agentPid = agentPid;
  }

  get isTripped(): boolean {
    return this.#breakpoint?.tripped !== undefined;
  }

  /** Performs a request from the kernel, or holds it. */
  handle(request: FuseRequest): void {
    if (request.opcode === OPCODE.interrupt) {
      const held = this.#held.get(request.body.readBigUInt64LE(0));
      if (held !== undefined) held.signalledAtMs = performance.now();
    }
    const operation = this.#count(request);
    if (operation !== undefined && !this.isTripped) this.#check(operation, request);
    if (operation === undefined || !this.isTripped) return this.#perform(request);
    this.#held.set(request.unique, { request: request.copy() });
  }

  /** Replaces the breakpoint, and returns how often each operation has occurred since the previous call. */
  replace(breakpoint: Breakpoint | undefined, wasKilled: boolean): Counters {
    this.#names ??= new OperationNames(this.#fs);
    if (wasKilled) {
      this.abortHeld();
      this.#lastFile = this.#breakpoint?.tripped?.file;
      this.#names.restart();
    }
    this.#remove();
    this.#breakpoint = breakpoint && {
      ...breakpoint,
      armedAtMs: performance.now(),
      result: Promise.withResolvers(),
      passed: new Set(),
    };
    const counts = this.#counts;
    this.#counts = {};
    return counts;
  }

  /** Resolves with the operation before which the disk has stopped. A breakpoint that does not trip in time is removed. */
  async wait(timeoutMs: number): Promise<string | undefined> {
    const breakpoint = this.#breakpoint;
    const timer = setTimeout(() => {
      if (this.#breakpoint === breakpoint && !this.isTripped) this.#remove();
    }, timeoutMs);
    return Promise.resolve(breakpoint?.result.promise).finally(() => clearTimeout(timer));
  }

  /** Aborts the held requests of a node that has been killed. */
  abortHeld(): void {
    for (const { request } of this.#held.values()) this.#abort(request);
  }

  #count(request: FuseRequest): string | undefined {
    const operation = request.pid === this.#agentPid ? undefined : this.#names?.name(request);
    if (operation === undefined || operation.endsWith(` ${PENDING_PATTERN}`)) return undefined;
    if (this.#known.size < MAX_STEPS) this.#known.add(operation);
    if (this.#known.has(operation)) this.#counts[operation] = (this.#counts[operation] ?? 0) + 1;
    return operation;
  }

  #check(operation: string, request: FuseRequest): void {
    const breakpoint = this.#breakpoint;
    if (breakpoint === undefined || !matchesDiskOperation(breakpoint.step, operation)) return;
    const atMs = performance.now();
    const file = this.#fs.inode(request.inodeId);
    if (atMs - breakpoint.armedAtMs < (breakpoint.delaysMs?.[operation] ?? 0)) return;
    if (breakpoint.sameFile && file !== this.#lastFile) return;
    if (breakpoint.passed.size === 0 && breakpoint.usual?.includes(operation)) return;
    if (breakpoint.passed.add(operation).size <= (breakpoint.skips ?? 0)) return;
    breakpoint.tripped = {
      file,
      atMs,
      poll: setInterval(() => this.#poll(breakpoint, atMs), KILL_POLL_MS),
    };
    setTimeout(() => breakpoint.result.resolve(operation), breakpoint.stallMs);
  }

  /** A killed process cannot exit while it waits for a response, but a live one must never see the error. */
  #poll({ stallMs = 0 }: Breakpoint, trippedAtMs: number): void {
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
    clearInterval(this.#breakpoint?.tripped?.poll);
    this.#breakpoint?.result.resolve(undefined);
    this.#breakpoint = undefined;
    for (const { request } of this.#held.values()) this.#perform(request);
    this.#held.clear();
  }
}
