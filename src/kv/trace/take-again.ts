/**
 * Repeats the recorded steps of real replicas: each input is given to a fresh machine of the same protocol, which must
 * produce the same bytes. This shows that simulator and explorer run the same machines as the replicas on sockets.
 */
import { base64Bytes } from '../../base/encodings.ts';
import { keep, sameBytes } from '../../base/memory.ts';
import { Reader } from '../../base/bytes.ts';
import type { NodeName } from '../../base/operation.ts';
import type { BootRecord, TraceEvent } from '../../base/trace-event.ts';
import type { Config, Timing } from '../protocols/machine.ts';
import type { Protocol, RecordCodec } from '../protocols/protocol.ts';
import { type AnyInput, EffectsWriter, inputsOf } from './step-codec.ts';

/** A step that a fresh machine does not repeat. */
export interface Deviation {
  readonly node: NodeName;
  readonly incarnation: number;
  /** Number of the input in that life, from 1; 0: its boot. */
  readonly step: number;
  /** Time in the trace. */
  readonly at: number;
  readonly what: string;
  /** Present if the trace was recorded under another revision of the protocol, which can explain the deviation. */
  readonly revision?: { readonly recorded: number; readonly current: number };
}

/** The result of the comparison. */
export interface Taken {
  readonly lives: number;
  readonly steps: number;
  /** Bytes of outputs that were compared. */
  readonly bytes: number;
  /** At most one for each life: after it the machine's state differs anyway. */
  readonly deviations: readonly Deviation[];
}

/** A life under way. */
interface Living {
  readonly boot: BootRecord;
  readonly protocol: Protocol;
  readonly inputs: RecordCodec<AnyInput>;
  readonly out: EffectsWriter;
  state: unknown;
  step: number;
  /** The effects of the fresh machine in the step whose output comes next, or the error that it threw. */
  expected: Uint8Array | Error | undefined;
}

/** Checks a trace event by event, in the order of the file. */
export class TakeAgain {
  readonly #load: (protocol: string) => Protocol | undefined;
  readonly #lives = new Map<NodeName, Living>();
  readonly #deviations: Deviation[] = [];
  #count = 0;
  #steps = 0;
  #bytes = 0;

  /** `load`: a protocol by its name. */
  constructor(load: (protocol: string) => Protocol | undefined) {
    this.#load = load;
  }

  take(event: TraceEvent): void {
    if (event.type === 'boot') this.#boot(event);
    const life = this.#lives.get(event.node);
    if (life === undefined) return;
    if (event.type === 'input') this.#input(life, event);
    if (event.type === 'output') this.#output(life, event);
  }

  /** The result so far. */
  get taken(): Taken {
    return {
      lives: this.#count,
      steps: this.#steps,
      bytes: this.#bytes,
      deviations: [...this.#deviations],
    };
  }

  #boot(boot: BootRecord): void {
    const protocol = this.#load(boot.protocol);
    const former = boot.reborn === true ? this.#lives.get(boot.node)?.state : undefined;
    this.#lives.delete(boot.node);
    if (protocol === undefined) {
      this.#deviate(boot, 0, boot.at, `there is no protocol "${boot.protocol}"`);
      return;
    }
    this.#count++;
    const life: Living = {
      boot,
      protocol,
      inputs: inputsOf(protocol),
      out: new EffectsWriter(protocol, boot.lsn),
      state: undefined,
      step: 0,
      expected: undefined,
    };
    this.#lives.set(boot.node, life);
    this.#guard(life, () => {
      life.state = begin(life, former);
    });
  }

  #input(life: Living, event: Extract<TraceEvent, { type: 'input' }>): void {
    if (life.expected !== undefined) {
      this.#fail(life, event.at, 'the output of the step before is missing');
      return;
    }
    life.step++;
    const input = life.inputs.decode(new Reader(base64Bytes(event.bytes)));
    if (input === undefined) {
      this.#fail(life, event.at, 'the input is damaged');
      return;
    }
    this.#steps++;
    this.#guard(life, () => life.protocol.machine.step(life.state, input, event.nowUs, life.out));
  }

  /** Runs a step. Its error counts only if the trace has an output: otherwise the replica failed here too. */
  #guard(life: Living, run: () => void): void {
    try {
      run();
      life.expected = keep(life.out.take());
    } catch (error) {
      life.expected = error as Error;
    }
  }

  #output(life: Living, event: Extract<TraceEvent, { type: 'output' }>): void {
    const recorded = base64Bytes(event.bytes);
    const { expected } = life;
    life.expected = undefined;
    if (expected === undefined) this.#fail(life, event.at, 'an output without an input');
    else if (expected instanceof Error)
      this.#fail(life, event.at, `a fresh machine throws: ${expected.message}`);
    else if (!sameBytes(expected, recorded))
      this.#fail(life, event.at, difference(recorded, expected));
    else this.#bytes += recorded.length;
  }

  #fail(life: Living, at: number, what: string): void {
    this.#lives.delete(life.boot.node);
    this.#deviate(life.boot, life.step, at, what);
  }

  #deviate(boot: BootRecord, step: number, at: number, what: string): void {
    const { node, incarnation, revision: recorded = 0 } = boot;
    const current = this.#load(boot.protocol)?.revision ?? recorded;
    const changed = current !== recorded && { revision: { recorded, current } };
    this.#deviations.push({ node, incarnation, step, at, what, ...changed });
  }
}

function begin({ protocol, boot, out }: Living, former: unknown): unknown {
  const { machine, records } = protocol;
  const config = configOf(boot);
  if (boot.state !== undefined) return machine.load(base64Bytes(boot.state), config);
  const log = (boot.records ?? []).map(
    (text) => records.decode(new Reader(base64Bytes(text))) as unknown,
  );
  const { incarnation, nowUs } = boot;
  return machine.init(config, { incarnation, records: log, former }, nowUs, out);
}

function configOf({ config }: BootRecord): Config {
  return {
    ...config,
    timing: config.timing as unknown as Timing,
    bugs: new Set(config.bugs),
    seed: config.seed,
  };
}

function difference(recorded: Uint8Array, expected: Uint8Array): string {
  const at = recorded.findIndex((byte, i) => byte !== expected[i]);
  const from = at < 0 ? recorded.length : at;
  return `it recorded ${recorded.length} bytes of output, a fresh machine gives ${expected.length}; they differ from byte ${from} on`;
}
