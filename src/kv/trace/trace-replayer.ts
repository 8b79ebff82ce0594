/**
 * Replays the recorded steps of real replicas. Each input is given to a fresh state machine of the same protocol, which
 * must produce the same bytes. This shows that the simulator and the explorer run the same code as real replicas.
 */
import { copyBytes, sameBytes } from '../../base/memory.ts';
import { Reader } from '../../base/bytes.ts';
import type { NodeName } from '../../base/operation.ts';
import type { BootRecord, TraceEvent } from '../../base/trace-event.ts';
import type { Config, Timing } from '../protocols/machine.ts';
import { type Protocol, type RecordCodec, restoreOptions } from '../protocols/protocol.ts';
import { type AnyInput, EffectsWriter, inputCodec } from './step-codec.ts';

/** A step that the replay does not reproduce. */
export interface Deviation {
  readonly node: NodeName;
  readonly incarnation: number;
  /** The one-based number of the input within that incarnation, or 0 for its boot. */
  readonly step: number;
  /** The time of the step in the trace. */
  readonly at: number;
  readonly what: string;
  /** The recorded and current protocol revisions, if they differ, which can explain the deviation. */
  readonly revision?: { readonly recorded: number; readonly current: number };
}

/** The result of comparing the replayed steps with the recorded ones. */
export interface ReplaySummary {
  readonly lives: number;
  readonly steps: number;
  /** The number of output bytes that were compared. */
  readonly bytes: number;
  /**
   * The first deviation of each incarnation. Later steps are not compared, because the states have already diverged.
   */
  readonly deviations: readonly Deviation[];
}

/** An incarnation that is being replayed. */
interface ReplayedIncarnation {
  readonly boot: BootRecord;
  readonly protocol: Protocol;
  readonly inputs: RecordCodec<AnyInput>;
  readonly out: EffectsWriter;
  state: unknown;
  step: number;
  /** The replayed effects of the step whose recorded output comes next, or the error that it threw. */
  expected: Uint8Array | Error | undefined;
}

/** Checks a trace event by event, in file order. */
export class TraceReplayer {
  readonly #load: (protocol: string) => Protocol | undefined;
  readonly #incarnations = new Map<NodeName, ReplayedIncarnation>();
  readonly #deviations: Deviation[] = [];
  #count = 0;
  #steps = 0;
  #bytes = 0;

  /** Creates a replayer. `load` looks up a protocol by the name recorded in the trace. */
  constructor(load: (protocol: string) => Protocol | undefined) {
    this.#load = load;
  }

  take(event: TraceEvent): void {
    if (event.type === 'boot') this.#boot(event);
    const current = this.#incarnations.get(event.node);
    if (current === undefined) return;
    if (event.type !== 'input' && event.type !== 'output') return;
    const bytes = decodeBase64(event.bytes);
    if (bytes === undefined) this.#fail(current, event.at, `the ${event.type} is corrupt`);
    else if (event.type === 'input') this.#input(current, event, bytes);
    else this.#output(current, event, bytes);
  }

  /** The result of the replay so far. */
  get summary(): ReplaySummary {
    return {
      lives: this.#count,
      steps: this.#steps,
      bytes: this.#bytes,
      deviations: [...this.#deviations],
    };
  }

  #boot(boot: BootRecord): void {
    const protocol = this.#load(boot.protocol);
    const former = boot.reborn === true ? this.#incarnations.get(boot.node)?.state : undefined;
    this.#incarnations.delete(boot.node);
    if (protocol === undefined) {
      this.#deviate(boot, 0, boot.at, `unknown protocol "${boot.protocol}"`);
      return;
    }
    this.#count++;
    const current: ReplayedIncarnation = {
      boot,
      protocol,
      inputs: inputCodec(protocol),
      out: new EffectsWriter(protocol, boot.lsn),
      state: undefined,
      step: 0,
      expected: undefined,
    };
    this.#incarnations.set(boot.node, current);
    this.#guard(current, () => {
      current.state = bootMachine(current, former);
    });
  }

  #input(
    current: ReplayedIncarnation,
    event: Extract<TraceEvent, { type: 'input' }>,
    bytes: Uint8Array,
  ): void {
    if (current.expected !== undefined) {
      this.#fail(current, event.at, 'the output of the previous transition is missing');
      return;
    }
    current.step++;
    const input = current.inputs.decode(new Reader(bytes));
    if (input === undefined) {
      this.#fail(current, event.at, 'the input is corrupt');
      return;
    }
    this.#steps++;
    this.#guard(current, () =>
      current.protocol.machine.step(current.state, input, event.nowUs, current.out),
    );
  }

  /**
   * Runs a step and stores its effects or its error. An error counts as a deviation only if the trace has an output for
   * the step; otherwise the real replica failed at the same step.
   */
  #guard(current: ReplayedIncarnation, run: () => void): void {
    try {
      run();
      current.expected = copyBytes(current.out.take());
    } catch (error) {
      current.expected = error as Error;
    }
  }

  #output(
    current: ReplayedIncarnation,
    event: Extract<TraceEvent, { type: 'output' }>,
    recorded: Uint8Array,
  ): void {
    const { expected } = current;
    current.expected = undefined;
    if (expected === undefined) this.#fail(current, event.at, 'an output has no matching input');
    else if (expected instanceof Error)
      this.#fail(current, event.at, `the replay threw: ${expected.message}`);
    else if (!sameBytes(expected, recorded))
      this.#fail(current, event.at, describeDifference(recorded, expected));
    else this.#bytes += recorded.length;
  }

  #fail(current: ReplayedIncarnation, at: number, message: string): void {
    this.#incarnations.delete(current.boot.node);
    this.#deviate(current.boot, current.step, at, message);
  }

  #deviate(boot: BootRecord, step: number, at: number, message: string): void {
    const { node, incarnation, revision: recorded = 0 } = boot;
    const current = this.#load(boot.protocol)?.revision ?? recorded;
    const revisionField = current !== recorded && { revision: { recorded, current } };
    this.#deviations.push({ node, incarnation, step, at, what: message, ...revisionField });
  }
}

function decodeBase64(text: string): Uint8Array | undefined {
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    return undefined;
  }
}

function bootMachine({ protocol, boot, out }: ReplayedIncarnation, former: unknown): unknown {
  const { machine, records } = protocol;
  const config = toConfig(protocol, boot);
  if (boot.state !== undefined) return machine.load(Uint8Array.fromBase64(boot.state), config);
  const log = (boot.records ?? []).map(
    (text) => records.decode(new Reader(Uint8Array.fromBase64(text))) as unknown,
  );
  const { incarnation, nowUs } = boot;
  return machine.init(config, { incarnation, records: log, former }, nowUs, out);
}

function toConfig(protocol: Protocol, { config, revision }: BootRecord): Config {
  return {
    ...config,
    options: restoreOptions(protocol, config.options, revision),
    timing: config.timing as unknown as Timing,
    bugs: new Set(config.bugs),
    seed: config.seed,
  };
}

function describeDifference(recorded: Uint8Array, expected: Uint8Array): string {
  const firstDifference = recorded.findIndex((byte, i) => byte !== expected[i]);
  const from = firstDifference < 0 ? recorded.length : firstDifference;
  return `the trace has ${recorded.length} bytes of output and the replay has ${expected.length}; they differ from byte ${from}`;
}
