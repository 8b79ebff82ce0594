/**
 * Turns the steps of one replica into trace events: what began the step, how keys changed, what was sent. Simulator,
 * explorer and host use it in the same way, and only while a trace is wanted.
 */
import { utf8Text } from '../../base/encodings.ts';
import { nodeName } from '../../base/node-name.ts';
import type { Command, NodeId, NodeName, Result } from '../../base/operation.ts';
import { DEFINITE } from '../../base/outcomes.ts';
import type { ShownEvent, TraceMessage } from '../../base/trace-event.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { ProtocolEvent } from '../protocols/machine.ts';

export class Tracer {
  readonly #protocol: Protocol;
  readonly #node: NodeName;
  readonly #emit: (event: ShownEvent) => void;
  /** Keys that the step may have changed, and the last printed state of each. */
  readonly #touched = new Set<string>();
  readonly #states = new Map<string, { to: string; ts: string; value: string | undefined }>();
  /** Keys of the latest requests. With a log they change later, by messages that name no key. */
  readonly #asked: Set<string>;
  /** Effects of the step, which are reported after the changes of keys. */
  #effects: ShownEvent[] = [];

  /** `emit` gets the events of complete steps, in order. `asked` is shared by the nodes of one world. */
  constructor(
    protocol: Protocol,
    node: NodeName,
    emit: (event: ShownEvent) => void,
    asked = new Set<string>(),
  ) {
    this.#asked = asked;
    this.#protocol = protocol;
    this.#node = node;
    this.#emit = emit;
  }

  // Called at the beginning of a step.

  /** `id` is that of the send: see `MessageEvent`. */
  receive(at: number, from: NodeId, message: unknown, id: string): void {
    const said = this.#message(message);
    this.#emit({ type: 'receive', at, node: this.#node, id, from: nodeName(from), ...said });
  }

  request(at: number, op: number, command: Command, client?: string): void {
    const named = client === undefined ? {} : { client };
    const { key } = command;
    this.#touched.add(key);
    this.#ask(key);
    this.#emit({
      type: 'request',
      at,
      node: this.#node,
      op,
      ...named,
      key,
      text: commandText(command),
    });
  }

  timer(at: number, timer: string): void {
    this.#emit({ type: 'timer', at, node: this.#node, timer });
    // By convention a timer of a key ends in its name.
    const key = timer.slice(timer.indexOf(' ') + 1);
    if (this.#states.has(key)) this.#touched.add(key);
  }

  // Called for the effects of the step.

  send(at: number, to: NodeId, message: unknown, id: string): void {
    const said = this.#message(message);
    this.#effects.push({ type: 'send', at, node: this.#node, id, to: nodeName(to), ...said });
  }

  reply(at: number, op: number, result: Result): void {
    const { outcome, text } = resultText(result);
    this.#effects.push({ type: 'reply', at, node: this.#node, op, outcome, text });
  }

  event(at: number, event: ProtocolEvent): void {
    if (event.key !== undefined) this.#touched.add(event.key);
    const told = this.#protocol.tell?.(event);
    if (told !== undefined) this.#effects.push({ at, node: this.#node, ...told });
  }

  /** Called at the end of the step; `state` is the machine's. */
  end(at: number, state: unknown): void {
    for (const key of this.#touched) this.#look(at, key, state);
    for (const key of this.#asked) if (!this.#touched.has(key)) this.#look(at, key, state);
    this.#touched.clear();
    for (const event of this.#effects) this.#emit(event);
    this.#effects = [];
  }

  #ask(key: string): void {
    if (!this.#protocol.hasLeader) return;
    this.#asked.delete(key);
    this.#asked.add(key);
    const [oldest] = this.#asked;
    if (this.#asked.size > MOST_ASKED && oldest !== undefined) this.#asked.delete(oldest);
  }

  #look(at: number, key: string, state: unknown): void {
    const { state: to, ts, value: bytes } = this.#protocol.peek(state, key);
    const value = bytes === null ? undefined : valueText(bytes);
    const before = this.#states.get(key);
    if (before?.to === to && before.ts === ts && before.value === value) return;
    // A key that was requested at another node and is still absent here is no change.
    if (before === undefined && value === undefined && !this.#touched.has(key)) return;
    this.#states.set(key, { to, ts, value });
    this.#emit({
      type: 'state',
      at,
      node: this.#node,
      key,
      ...(before !== undefined && { from: before.to }),
      to,
      ts,
      ...(value !== undefined && { value }),
    });
  }

  #message(message: unknown): TraceMessage {
    const said = messageText(this.#protocol, message);
    if (said.key !== undefined) this.#touched.add(said.key);
    return said;
  }
}

/** A message in print. The text of `Protocol.show` begins with the kind, then key and timestamp, if any. */
export function messageText(protocol: Protocol, message: unknown): TraceMessage {
  const { key } = message as { readonly key?: unknown };
  const [kind = '', ...words] = protocol.show(message).split(' ');
  if (typeof key !== 'string' || words[0] !== key)
    return words.length === 0 ? { kind } : { kind, text: words.join(' ') };
  const [, ts, ...rest] = words;
  return {
    kind,
    key,
    ...(ts !== undefined && { ts }),
    ...(rest.length > 0 && { text: rest.join(' ') }),
  };
}

/** `read`, `write 7`, `cas 3 to 4`. */
function commandText(command: Command): string {
  switch (command.f) {
    case 'get':
      return 'read';
    case 'set':
      return `write ${valueText(command.value)}`;
    case 'cas':
      return `cas ${command.expected === null ? 'nil' : valueText(command.expected)} to ${valueText(command.value)}`;
    case 'add':
      return `add ${command.delta}`;
    case 'delete':
    case 'edit':
      return command.f;
    case 'setxx':
    case 'getset':
    case 'append':
      return `${command.f} ${valueText(command.value)}`;
  }
}

function resultText(result: Result): { outcome: 'ok' | 'fail' | 'info'; text: string } {
  switch (result.type) {
    case 'done':
      return { outcome: 'ok', text: 'ok' };
    case 'value':
      return { outcome: 'ok', text: result.value === null ? 'nil' : valueText(result.value) };
    case 'integer':
      return { outcome: 'ok', text: String(result.value) };
    case 'mismatch': {
      const seen = result.observed === null ? 'nil' : valueText(result.observed);
      return { outcome: 'fail', text: `mismatch: ${seen}` };
    }
    case 'error':
      return { outcome: DEFINITE.has(result.code) ? 'fail' : 'info', text: result.code };
  }
}

const LONGEST = 24;
/** Number of keys that are checked for changes after every step. */
const MOST_ASKED = 8;

/** The printed form of a value, cut if it is long; characters that terminals cannot show become dots. */
export function valueText(bytes: Uint8Array): string {
  const text = utf8Text(bytes);
  const plain = text.replaceAll(/[^\p{L}\p{N}\p{P}\p{S} ]/gu, '·');
  return plain.length > LONGEST ? `${plain.slice(0, LONGEST)}…` : plain;
}
