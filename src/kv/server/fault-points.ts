/**
 * Injects faults inside a replica for testing. `HERMES FAULT …` is available only with `--fault-points`, and each
 * command returns its measured effect.
 *
 * | arguments | effect |
 * | --- | --- |
 * | CLOCK OFFSET ms | the monotonic clock jumps; after a negative offset it stalls until time catches up |
 * | CLOCK RATE ppm | the clock runs faster or slower than true time by this many parts per million |
 * | CLOCK STROBE ms period | the clock jumps forward and back once per period (ms) |
 * | CLOCK SKEW ms | the wall clock is offset |
 * | DISK FULL, EIO WRITE or SYNC, SLOW ms, LOSE [ms], TORN | see `faulty-disk.ts`; a trailing NOW forces an immediate log write |
 * | CLEAR, CLEAR CLOCK, CLEAR DISK | ends the faults; jumps are reverted, but accumulated drift remains |
 * | ID token, followed by any of these | once a CLEAR has had this token, a fault that has it is rejected |
 */
import type { Reply } from '../../cluster/wire/resp.ts';
import { toReply } from '../resp/resp-write.ts';
import type { Clock } from '../../base/clock.ts';
import { FaultyDisk, type DiskFault } from './faulty-disk.ts';
import { openLogFile } from './file-log.ts';

export interface FaultPointsOptions {
  readonly clock: Clock;
  /** Called after the clock has changed, so that timers can be rescheduled. */
  readonly onClock: () => void;
  /** Forces the log to write and sync. */
  readonly probe: () => Promise<void>;
}

const USAGE =
  'HERMES FAULT CLOCK OFFSET ms|RATE ppm|STROBE ms period|SKEW ms, DISK FULL|EIO WRITE|EIO SYNC|SLOW ms|LOSE [ms]|TORN [NOW], CLEAR [CLOCK|DISK], each optionally after ID token';
const PROBE_DELAY_MS = 10;
const MAX_PPM = 500_000;
const MAX_MS = 7 * 86_400_000;

export class FaultPoints {
  readonly disk = new FaultyDisk(openLogFile);
  readonly #options: FaultPointsOptions;
  /** The tokens of the healed faults. A request that has timed out may still arrive after its CLEAR. */
  readonly #healed = new Set<string>();
  #strobe: NodeJS.Timeout | undefined;
  /** The total of the injected clock jumps, in µs, which is reverted when the fault is cleared. */
  #jumpedUs = 0;
  /** The clock's error before the first fault, in µs. */
  #beforeUs: number | undefined;

  constructor(options: FaultPointsOptions) {
    this.#options = options;
  }

  /** Executes the arguments of `HERMES FAULT`. */
  async execute(words: readonly string[], token?: string): Promise<Reply> {
    const [target = '', kind = '', ...rest] = words.map((word) => word.toLowerCase());
    if (target === 'id' && token === undefined) return this.execute(rest, kind);
    if (token !== undefined && target === 'clear') this.#healed.add(token);
    else if (token !== undefined && this.#healed.has(token))
      return { type: 'error', code: 'HEALED', message: `fault ${token} has already been healed` };
    const measurement =
      target === 'clock'
        ? this.#clock(kind, rest.map(Number))
        : target === 'disk'
          ? this.#disk(kind, rest)
          : target === 'clear' && rest.length === 0
            ? await this.#clear(kind)
            : undefined;
    return measurement === undefined
      ? { type: 'error', code: 'ERR', message: USAGE }
      : toReply(JSON.stringify(measurement));
  }

  /** Stops the strobe timer. */
  close(): void {
    clearInterval(this.#strobe);
  }

  #clock(kind: string, [x, y]: readonly number[]): object | undefined {
    const { clock } = this.#options;
    const beforeUs = clock.errorUs();
    this.#beforeUs ??= beforeUs;
    if (x === undefined || !Number.isFinite(x) || Math.abs(x) > MAX_MS) return undefined;
    if (kind === 'offset') this.#jump(x * 1000);
    else if (kind === 'rate' && Math.abs(x) <= MAX_PPM) clock.setRate(1 + x / 1e6);
    else if (kind === 'skew') clock.setSkew(x);
    else if (kind === 'strobe' && y !== undefined && y >= 1) this.#strobeBy(x * 1000, y);
    else return undefined;
    this.#options.onClock();
    return this.#measured(beforeUs);
  }

  #measured(beforeUs: number): object {
    const { clock } = this.#options;
    const errorUs = clock.errorUs();
    return {
      errorUs,
      movedUs: errorUs - beforeUs,
      ratePpm: Math.round((clock.rate - 1) * 1e6),
      skewMs: clock.skewMs,
    };
  }

  #jump(us: number): void {
    this.#options.clock.bump(us);
    this.#jumpedUs += us;
  }

  #strobeBy(us: number, periodMs: number): void {
    clearInterval(this.#strobe);
    let isAhead = false;
    const toggle = (): void => {
      this.#jump(isAhead ? -us : us);
      isAhead = !isAhead;
      this.#options.onClock();
    };
    toggle();
    this.#strobe = setInterval(toggle, periodMs / 2);
  }

  #disk(kind: string, words: readonly string[]): object | undefined {
    const isImmediate = words.at(-1) === 'now';
    const fault = parseDiskFault(kind, isImmediate ? words.slice(0, -1) : words);
    if (fault === undefined) return undefined;
    this.disk.begin(fault);
    // Write after the reply has been sent, because the write may terminate the process.
    if (isImmediate) setTimeout(() => void this.#options.probe(), PROBE_DELAY_MS);
    return { ...this.disk.counters };
  }

  async #clear(kind: string): Promise<object | undefined> {
    if (kind !== '' && kind !== 'clock' && kind !== 'disk') return undefined;
    return {
      ...(kind !== 'disk' && this.#clearClock()),
      ...(kind !== 'clock' && (await this.#clearDisk())),
    };
  }

  #clearClock(): object {
    const { clock } = this.#options;
    const beforeUs = clock.errorUs();
    const deviation = {
      strayedUs: beforeUs - (this.#beforeUs ?? beforeUs),
      strayedMs: clock.skewMs,
    };
    this.#beforeUs = undefined;
    clearInterval(this.#strobe);
    clock.setRate(1);
    clock.setSkew(0);
    clock.bump(-this.#jumpedUs);
    this.#jumpedUs = 0;
    this.#options.onClock();
    return { ...this.#measured(beforeUs), ...deviation };
  }

  /**
   * Clears the disk fault. If the fault has not affected any write yet, a log write is forced first so that it takes
   * effect.
   */
  async #clearDisk(): Promise<object> {
    const { fault, counters } = this.disk;
    const tookEffect = counters.writesFailed + counters.syncsFailed + counters.syncsDelayed > 0;
    if (fault !== undefined && !tookEffect) await this.#options.probe();
    // A disk failure terminates the process, so wait forever instead of replying.
    if (this.disk.failed) await new Promise(() => {});
    const finalCounters = { ...this.disk.counters };
    this.disk.end();
    return finalCounters;
  }
}

function parseDiskFault(kind: string, [word, ...more]: readonly string[]): DiskFault | undefined {
  if (more.length > 0) return undefined;
  if (kind === 'eio' && (word === 'write' || word === 'sync')) return { kind, on: word };
  const ms = Number(word);
  const isDelay = word !== undefined && ms >= 0 && ms <= 60_000;
  if ((kind === 'slow' || kind === 'lose') && isDelay) return { kind, ms };
  if (word !== undefined) return undefined;
  return kind === 'full' || kind === 'lose' || kind === 'torn' ? { kind } : undefined;
}
