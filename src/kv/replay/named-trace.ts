/**
 * Runs the named traces of docs/store/findings.md step by step on the real state machines, as in `hermes replay
 * G3`.
 */
import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName } from '../../base/operation.ts';
import type { ShownEvent } from '../../base/trace-event.ts';
import { UserError } from '../../base/user-error.ts';
import {
  type NamedScript,
  parseNamedScripts,
  withoutBug,
} from '../protocols/script/named-scripts.ts';
import { Script } from '../protocols/script/script.ts';
import type { InFlightMessage, Node, ScriptWatcher } from '../protocols/script/script-world.ts';
import type { Input, ProtocolEvent } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { Tracer, describeMessage } from '../trace/tracer.ts';
import { ResponseChecker } from './response-checker.ts';

/**
 * The protocol rules under which a trace runs: this implementation's (`ours`), or the paper's (`published`), which lack
 * the fix that the trace demonstrates.
 */
export type Rules = 'ours' | 'published';

export interface NamedTrace {
  readonly name: string;
  /** The name of the protocol that ran the trace. */
  readonly protocol: string;
  /** The trace's aliases: the finding and the injectable bug that it demonstrates. */
  readonly also: readonly string[];
  readonly rules: Rules;
  /** A description of the trace in one or two sentences. */
  readonly about: string;
  /** The events, whose `at` is the step number. */
  readonly events: readonly ShownEvent[];
  /** The invariant violations, in order. */
  readonly broken: readonly { readonly invariant: string; readonly message: string }[];
}

interface OwnedScript extends NamedScript {
  readonly protocol: Protocol;
}

/** The source directory of each protocol whose directory name differs from its own name. */
const DIRECTORY_NAMES: Readonly<Record<string, string>> = { paxos: 'multi-paxos' };

let scriptCache: Promise<OwnedScript[]> | undefined;

/** Returns the named scripts of all protocols, reading them on first use. */
function allScripts(): Promise<OwnedScript[]> {
  scriptCache ??= readScripts();
  return scriptCache;
}

async function readScripts(): Promise<OwnedScript[]> {
  const directory = fileURLToPath(new URL('../protocols/', import.meta.url));
  const scripts = PROTOCOL_NAMES.map(async (name) => {
    const protocol = loadProtocol(name) as Protocol;
    const files = globSync(`${DIRECTORY_NAMES[name] ?? name}/scripts/*.txt`, { cwd: directory });
    const texts = await Promise.all(
      files.toSorted().map((file) => readFile(join(directory, file), 'utf8')),
    );
    return texts.flatMap(parseNamedScripts).map((script) => ({ ...script, protocol }));
  });
  return (await Promise.all(scripts)).flat();
}

/** Returns the names of all traces in natural order. */
export async function traceNames(): Promise<string[]> {
  const names = new Set((await allScripts()).map(({ name }) => name));
  const word = (name: string): string => name.replace(/\d.*/, '');
  const number = (name: string): number => parseInt(name.replace(/^\D+/, ''));
  return [...names].toSorted(
    (a, b) => word(a).localeCompare(word(b), 'en') || number(a) - number(b),
  );
}

/** Reports whether a name refers to a trace, or to a finding or bug that one demonstrates (`F1`, `M9`). */
export async function isTraceName(name: string): Promise<boolean> {
  return (await allScripts()).some((script) => matchesName(script, name));
}

function matchesName({ name, also }: NamedScript, query: string): boolean {
  return [name, ...also].some((scriptCache) => scriptCache.toLowerCase() === query.toLowerCase());
}

/** Runs the trace. Throws a `UserError` for an unknown name. */
export async function runNamedTrace(
  name: string,
  { rules }: { readonly rules: Rules },
): Promise<NamedTrace> {
  const scripts = (await allScripts()).filter((script) => matchesName(script, name));
  const [first] = scripts;
  if (first === undefined)
    throw new UserError(
      `Unknown trace "${name}".`,
      `Available traces: ${(await traceNames()).join(' ')}.`,
    );
  const withRule = rules === 'ours';
  const exactScript = scripts.find((s) => s.ruled === withRule);
  const script = exactScript ?? (withRule ? withoutBug(first) : first);
  const recorder = new Recorder(first.protocol);
  const runner = new Script(first.protocol, false, recorder);
  const begin = script.commands.findIndex((line) => !line.startsWith('. '));
  let setupEventCount = 0;
  for (const [i, command] of script.commands.entries()) {
    if (i === begin) setupEventCount = recorder.events.length;
    try {
      runner.run(command);
    } catch (error) {
      // With the fix enabled, some step of the counterexample becomes impossible, and the trace ends there.
      if (script === exactScript || !(error instanceof TypeError)) throw error;
      recorder.addNote(`with the rule enabled, the trace ends here: ${error.message}`);
      break;
    }
  }
  const { also } = scripts.find((s) => s.also.length > 0) ?? first;
  const { about } = script;
  const { broken } = recorder;
  const events = first.protocol.hasLeader
    ? trimSetup(recorder.events, setupEventCount)
    : recorder.events;
  return { name: script.name, protocol: first.protocol.name, also, rules, about, events, broken };
}

/** A trace with at least this many events is drawn without its setup steps, except for role changes. */
const TRIM_SETUP_THRESHOLD = 10;

function trimSetup(events: readonly ShownEvent[], setupEventCount: number): readonly ShownEvent[] {
  if (events.length - setupEventCount < TRIM_SETUP_THRESHOLD) return events;
  return events.filter(({ type }, i) => i >= setupEventCount || type === 'role');
}

/** Converts the events of a script into trace events. */
class Recorder implements ScriptWatcher {
  readonly events: ShownEvent[] = [];
  readonly broken: { invariant: string; message: string }[] = [];
  readonly #protocol: Protocol;
  readonly #tracers = new Map<NodeName, Tracer>();
  readonly #checker = new ResponseChecker();
  #at = 0;
  #last: NodeName = 'n1';
  #notes: ShownEvent[] = [];
  /** The node whose step has ended, until the next step begins. */
  #idle: Node | undefined;

  constructor(protocol: Protocol) {
    this.#protocol = protocol;
  }

  began(node: Node, input: 'boot' | Input<unknown, unknown>, flight?: InFlightMessage): void {
    const name = node.name as NodeName;
    const stepNumber = ++this.#at;
    this.#last = name;
    this.#idle = undefined;
    const tracer = this.#tracer(name);
    if (input === 'boot') {
      if (node.inc > 1)
        this.events.push({ type: 'restart', at: stepNumber, node: name, incarnation: node.inc });
    } else if (input.kind === 'message' && flight !== undefined)
      tracer.receive(stepNumber, flight.from.id, flight.message, flight.id);
    else if (input.kind === 'timer') tracer.timer(stepNumber, input.timer);
    else if (input.kind === 'request') {
      tracer.request(stepNumber, input.id, input.command, `c${nodeId(name) as NodeId}`);
      this.#checker.invoke(input.id, input.command);
    } else if (input.kind === 'admin') this.#admin(name, input.command as AdminCommand);
  }

  #admin(node: NodeName, command: AdminCommand): void {
    if (command.f === 'lease')
      this.events.push({ type: 'lease', at: this.#at, node, held: (command.untilUs ?? 0) > 0 });
  }

  #tracer(name: NodeName): Tracer {
    const createTracer = () => new Tracer(this.#protocol, name, (event) => this.events.push(event));
    return this.#tracers.getOrInsertComputed(name, createTracer);
  }

  sent(flight: InFlightMessage): void {
    this.#tracer(this.#last).send(this.#at, flight.to, flight.message, flight.id);
    this.#flushDeferred();
  }

  replied(node: Node, id: number, result: Parameters<ScriptWatcher['replied']>[2]): void {
    if (id <= 0) return;
    const name = node.name as NodeName;
    this.#tracer(name).reply(this.#at, id, result);
    if (!this.#checker.complete(id, result)) {
      const message = `the last response to c${nodeId(name) as NodeId} is not consistent with any linearization`;
      this.broken.push({ invariant: 'linearizable', message });
      this.#notes.push({
        type: 'note',
        at: this.#at,
        node: name,
        text: `linearizable: ${message}`,
      });
    }
    this.#flushDeferred();
  }

  /** Emits an effect that waited for the disk, because it occurs after the end of its step. */
  #flushDeferred(): void {
    if (this.#idle !== undefined) this.ended(this.#idle);
  }

  emitted(node: Node, event: ProtocolEvent): void {
    const name = node.name as NodeName;
    this.#tracer(name).event(this.#at, event);
    const { script } = this.#protocol;
    const text = script.noted?.(event) === true ? script.event?.(event) : undefined;
    if (text === undefined) return;
    const key = event.key === undefined ? {} : { key: event.key };
    this.#notes.push({ type: 'note', at: this.#at, node: name, ...key, text });
  }

  ended(node: Node): void {
    this.#tracer(node.name as NodeName).end(this.#at, node.state);
    this.events.push(...this.#notes.splice(0));
    this.#idle = node;
  }

  dropped({ from, to, message, id }: InFlightMessage): void {
    const description = describeMessage(this.#protocol, message);
    const node = nodeName(from.id);
    const receiver = nodeName(to);
    this.events.push({ type: 'drop', at: ++this.#at, node, to: receiver, id, ...description });
  }

  crashed(node: Node): void {
    this.#last = node.name as NodeName;
    this.events.push({ type: 'crash', at: ++this.#at, node: this.#last });
  }

  broke(invariant: string, message: string): void {
    this.broken.push({ invariant, message });
    this.addNote(`${invariant}: ${message}`);
  }

  /** Adds a note at the most recently active node. */
  addNote(text: string): void {
    this.events.push({ type: 'note', at: this.#at, node: this.#last, text });
  }
}

interface AdminCommand {
  readonly f: string;
  readonly untilUs?: number;
}
