/** Checks that the invocations and completions of each process alternate and agree with each other. */
import type { Value } from '../base/operation.ts';
import { Drains } from './drains.ts';
import type { HistoryEvent } from './event.ts';
import { describeValue } from './event-values.ts';
import { canonicalName } from './conventions/vocabulary.ts';
import { matchInvocation } from './conventions/canonical-text.ts';
import { ProcessMap } from './process-map.ts';
import {
  addsVersion,
  contradicts,
  describeMalformedResults,
  itemsOf,
  outcomeIn,
  valueReturnedByCas,
} from './written.ts';
import type { Json } from './formats/record-sink.ts';

type Process = HistoryEvent['process'];

/** The open invocation of a process, if it has one, and the line of that invocation. */
interface OpenOperation {
  event: HistoryEvent | undefined;
  line: number;
}

export class EventPairer {
  /** Whether the history has a hermes header, in which case completions are taken literally. */
  hasHeader = false;
  readonly drains = new Drains();
  readonly #external: boolean;
  readonly #reject: (why: string) => never;
  readonly #open = new ProcessMap<OpenOperation>();

  constructor(external: boolean, reject: (why: string) => never) {
    this.#external = external;
    this.#reject = reject;
  }

  isOpen(process: Process): boolean {
    return this.#open.get(process)?.event !== undefined;
  }

  /** Returns whether `acceptRegular` may take an event, which requires a known process and nothing to repair. */
  isRegular({ process, type, f, key, value }: HistoryEvent): boolean {
    const open = this.#open.get(process);
    if (open === undefined || this.drains.isAnyRunning) return false;
    const invocation = open.event;
    if (type === 'invoke') return invocation === undefined;
    if ((type !== 'ok' && type !== 'fail') || invocation === undefined) return false;
    return f === invocation.f && key === invocation.key && !contradicts(f, invocation.value, value);
  }

  acceptRegular(event: HistoryEvent, line: number): void {
    const open = this.#open.get(event.process) as OpenOperation;
    open.event = event.type === 'invoke' ? event : undefined;
    open.line = line;
  }

  invoke(json: Json, process: Process, line: number): void {
    const open = this.#open.get(process);
    if (open?.event?.f === 'drain' && json['f'] === 'dequeue') this.drains.nest(open.event);
    else if (open?.event !== undefined)
      this.#reject(
        `an "invoke" for process ${process}, whose "${open.event.f}" on line ${open.line} is still open.`,
      );
    const invocation = asEvent(json);
    this.drains.observe(invocation);
    if (this.drains.isRunning(process)) json['final'] = true;
    if (typeof json['f'] !== 'string' || json['f'] === '')
      this.#reject(
        `"f" is ${describeValue(json['f'])}; expected an operation name such as read or write.`,
      );
    this.#open.set(process, { event: invocation, line });
  }

  complete(json: Json, process: Process): void {
    const { event: invocation, line } = this.#open.get(process) ?? {};
    const completion = asEvent(json);
    if (json['f'] === 'drain' && this.drains.isRunning(process)) return this.drains.end(completion);
    if (invocation === undefined) return this.#reject(noOpenOperationMessage(json));
    const isDrained = invocation.f === 'drain' && json['f'] === 'dequeue';
    const open = isDrained ? this.drains.asDequeue(invocation) : invocation;
    this.drains.observe(completion);
    if (open.f === 'txn' && !this.hasHeader) json['f'] = 'txn';
    json['f'] ??= open.f;
    if (open.key !== undefined) json['key'] ??= open.key;
    const field = json['f'] !== open.f ? 'f' : json['key'] !== open.key ? 'key' : undefined;
    if (field !== undefined)
      this.#reject(
        `"${field}" is ${describeValue(json[field])}, but process ${process} invoked ${describeValue(open[field])}.`,
      );
    if (!this.hasHeader) moveCasResult(open, json);
    const invoked = open.value;
    const completed = json['value'] as Value;
    const differs = json['type'] === 'ok' && contradicts(open.f, invoked, completed);
    if (differs && !(this.#external && addsVersion(open.f, invoked, completed))) {
      const isLenient = !this.hasHeader;
      const outcome = isLenient ? outcomeIn(open.f, invoked, completed) : undefined;
      const match = isLenient ? matchInvocation : keepIfMalformed;
      const resolvedValue = outcome === undefined ? match(open.f, invoked, completed) : invoked;
      json['type'] = outcome ?? 'ok';
      if (outcome === 'fail') json['result'] = completed;
      if (resolvedValue === undefined)
        return this.#reject(
          `an "ok" of "${open.f}" with ${describeValue(completed)}, but process ${process} invoked it with ${describeValue(invoked)} on line ${line}; the written value must be the same in both.`,
        );
      json['value'] = resolvedValue;
    }
    this.#open.set(process, { event: undefined, line: 0 });
  }
}

/** A malformed response of the system is kept, so that the checker can treat it as unreadable. */
function keepIfMalformed(f: string, invoked: Value, completed: Value): Value | undefined {
  return describeMalformedResults(f, invoked, completed) === undefined ? undefined : completed;
}

/**
 * A cas may complete with the register's value instead of its argument. Unless that is the old or the new value, a
 * further field must report the outcome.
 */
function moveCasResult({ f, value }: HistoryEvent, completion: Json): void {
  if (canonicalName(f) !== 'cas' || completion['result'] !== undefined) return;
  const completed = completion['value'] as Value;
  const returned = valueReturnedByCas(value, completed);
  if (returned === undefined || outcomeIn(f, value, completed) !== undefined) return;
  const isEcho =
    completion['type'] === 'ok' &&
    itemsOf(value).includes(returned) &&
    itemsOf(completed)[0] !== returned;
  if (!isEcho && completion['fields'] === undefined) return;
  completion['value'] = value;
  if (returned !== itemsOf(value)[1]) completion['result'] = returned;
}

/**
 * The record itself becomes the event, which avoids a copy and lets `Drains` identify it later. The parser has validated
 * its process, type and values, and the pairer validates its name.
 */
function asEvent(json: Json): HistoryEvent {
  return json as unknown as HistoryEvent;
}

export function noOpenOperationMessage({ type, process }: Json): string {
  const processName =
    process === undefined ? 'an unnamed process' : `process ${describeValue(process)}`;
  return `an "${String(type)}" for ${processName}, which has no open operation. The file lacks its invocation. Check the complete history, or add an "invoke" event where each operation began. Only a history of transactions may omit all invocations.`;
}
