/**
 * The trace of one replica, as written by its host: every incarnation, and every input with its effects. They are
 * recorded both as readable events (`Tracer`) and as bytes that a replay must reproduce (`TraceReplayer`).
 */
import { Writer } from '../../base/bytes.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeRef, Result } from '../../base/operation.ts';
import type { BootRecord, TraceEvent } from '../../base/trace-event.ts';
import type { Config, ProtocolEvent } from '../protocols/machine.ts';
import type { Protocol, RecordCodec } from '../protocols/protocol.ts';
import { type AnyInput, EffectsWriter, inputCodec } from './step-codec.ts';
import { Tracer } from './tracer.ts';

/** The start of an incarnation: its log records, or its saved state if tracing begins later. */
export interface IncarnationStart {
  readonly config: Config;
  readonly incarnation: number;
  readonly nowUs: number;
  readonly lsn: number;
  readonly records?: readonly Uint8Array[];
  /** Whether the incarnation runs in the same process as the previous one. */
  readonly reborn?: boolean;
  readonly state?: Uint8Array;
}

export interface MachineTraceOptions {
  readonly protocol: Protocol;
  readonly node: NodeId;
  /** Returns the true time in µs. */
  readonly trueUs: () => number;
  readonly emit: (event: TraceEvent) => void;
}

/** Records all inputs and effects of a state machine. */
export class MachineTrace extends EffectsWriter {
  readonly #options: MachineTraceOptions;
  readonly #tracer: Tracer;
  readonly #inputs: RecordCodec<AnyInput>;
  #at = 0;
  #sends = 0;
  #self: NodeRef = { id: 0, inc: 0 };

  constructor(options: MachineTraceOptions) {
    const { protocol, node, emit } = options;
    super(protocol, 0);
    this.#options = options;
    this.#inputs = inputCodec(protocol);
    this.#tracer = new Tracer(protocol, nodeName(node), emit);
  }

  /** Records the start of an incarnation. The effects of its boot and a call to `end` must follow. */
  begin(start: IncarnationStart): void {
    const { protocol, node, emit } = this.#options;
    this.#at = this.#options.trueUs();
    this.#self = { id: node, inc: start.incarnation };
    this.take(); // Discard the effects of a previous incarnation that ended in the middle of a step.
    emit(bootRecord(protocol, this.#at, start));
  }

  /** Records an input before the state machine receives it. The step's effects and a call to `end` must follow. */
  input(input: AnyInput, nowUs: number): void {
    const atUs = (this.#at = this.#options.trueUs());
    const w = new Writer(256);
    this.#inputs.encode(input, w);
    const bytes = w.view().toBase64();
    this.#options.emit({ type: 'input', at: atUs, node: nodeName(this.#self.id), nowUs, bytes });
    // The matching send is determined when the traces of all replicas are merged.
    if (input.kind === 'message') this.#tracer.receive(atUs, input.from.id, input.message, '');
    else if (input.kind === 'request') this.#tracer.request(atUs, input.id, input.command);
    else if (input.kind === 'timer') this.#tracer.timer(atUs, input.timer);
  }

  override send(to: NodeId, message: unknown, after?: number): void {
    super.send(to, message, after);
    const { id, inc } = this.#self;
    this.#tracer.send(this.#at, to, message, `${nodeName(id)}.${inc}/${++this.#sends}`);
  }

  override reply(id: number, result: Result, after?: number): void {
    super.reply(id, result, after);
    this.#tracer.reply(this.#at, id, result);
  }

  override event(event: ProtocolEvent): void {
    this.#tracer.event(this.#at, event);
  }

  /** Records the end of a step, with the state machine's new state and its encoded effects. */
  end(state: unknown): void {
    const atUs = this.#at;
    this.#tracer.end(atUs, state);
    const bytes = this.take().toBase64();
    this.#options.emit({ type: 'output', at: atUs, node: nodeName(this.#self.id), bytes });
  }
}

function bootRecord(protocol: Protocol, at: number, start: IncarnationStart): BootRecord {
  const { self, members, acceptors, timing, options, mode, bugs, seed } = start.config;
  return {
    type: 'boot',
    at,
    node: nodeName(self),
    protocol: protocol.name,
    revision: protocol.revision,
    incarnation: start.incarnation,
    nowUs: start.nowUs,
    lsn: start.lsn,
    config: {
      self,
      members,
      ...(acceptors && { acceptors }),
      timing: { ...timing },
      options,
      ...(mode !== undefined && { mode }),
      bugs: [...bugs],
      ...(seed !== undefined && { seed }),
    },
    ...(start.reborn === true && { reborn: true }),
    ...(start.records && { records: start.records.map((record) => record.toBase64()) }),
    ...(start.state && { state: start.state.toBase64() }),
  };
}
