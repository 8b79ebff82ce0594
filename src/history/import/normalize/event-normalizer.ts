/**
 * Fills in the fields that other tools omit from their events, and translates their conventions to the hermes format.
 * Histories with a hermes header do not need this.
 */
import { plural } from '../../../base/format.ts';
import type { Value } from '../../../base/operation.ts';
import {
  isAnnotation,
  mayHoldValue,
  significantFields,
  splitVersion,
} from '../../conventions/field-roles.ts';
import { normalizeOperationName, parseEventType } from '../../conventions/vocabulary.ts';
import { NameSet } from '../../name-set.ts';
import { numberIn } from '../../conventions/canonical-text.ts';
import {
  hasNestedMaps,
  isMicros,
  MICRO_OPERATION_NAMES,
  moveCasFields,
  withCasPair,
} from '../../conventions/value-forms.ts';
import { CLIENT_FIELD_HINT, asConcurrentEvents, knownOrderNote } from '../rows/untimed.ts';
import type { LocatedRecord } from '../../record-importer.ts';
import { type TimeoutPolicy, isTimeoutError, timedOutNote } from '../../timed-out.ts';
import { contradicts } from '../../written.ts';
import type { Json } from '../../formats/record-sink.ts';

/** Normalizes the events of other tools one at a time, before the parser validates them. */
export class EventNormalizer {
  readonly annotations = new Set<string>();
  readonly #timeoutPolicy: TimeoutPolicy;
  #timedOut = 0;
  /**
   * The transaction completions that precede the first invocation. They are held back, because the history may have no
   * invocations at all.
   */
  #deferred: LocatedRecord[] = [];
  readonly #processAssigner = new ProcessAssigner();
  #hasInvocations = false;
  /** Whether an invocation had the values of a cas in fields of their own. Otherwise, such fields of a completion are results. */
  #hasCasFields = false;
  /** Whether a transaction without a process has a field that may hold it. */
  #hasSpareField = false;
  /** The normalized form of each operation name that has occurred. */
  readonly #names = new Map<string, string>();
  /** The names that have occurred and need no normalization. */
  readonly #normalNames = new NameSet();

  /**
   * Creates a normalizer. `timedOut` specifies whether a failure that reports a timeout is definite or indeterminate.
   */
  constructor(timedOut: TimeoutPolicy) {
    this.#timeoutPolicy = timedOut;
  }

  /**
   * Normalizes an event in place. Returns false for a completion without an invocation, which is held back until
   * `deferredEvents` is called.
   */
  normalize(json: Json, text: string, line: number): boolean {
    parseNumericFields(json);
    const { process, error } = json;
    if (process === 'nemesis' || process === 'final') return true;
    const { type, f } = json;
    // Micro-operations are recognized by their form, whatever the name of their field.
    if (json['value'] === undefined) json['value'] = Object.values(json).find(isMicros);
    if (type === 'invoke' || this.#hasCasFields)
      this.#hasCasFields = moveCasFields(json) || this.#hasCasFields;
    for (const name in json)
      if (
        !EVENT_FIELDS.has(name) &&
        (isAnnotation(name, json[name], f) || mayHoldValue(json, name))
      )
        this.annotations.add(name);
    const fields = significantFields(json);
    if (fields !== undefined)
      Object.assign(json, {
        fields,
        value: (splitVersion(json['value']) ?? json).value ?? json['value.value'],
      });
    if (json['mismatch'] === 'true') json['mismatch'] = true;
    if (type !== 'invoke' && type !== 'ok') json['type'] = parseEventType(type) ?? type;
    if (typeof f === 'string')
      json['f'] = this.#names.getOrInsertComputed(f, () => normalizeOperationName(f));
    if (typeof f === 'string' && f !== '' && json['f'] === f) this.#normalNames.add(f);
    json['value'] = withCasPair(json)['value'];
    if (isMicros(json['value'])) {
      if (json['value'].some((micro) => micro[0] === 'read' || micro[0] === 'write'))
        json['value'] = json['value'].map(([name, ...rest]) => [
          MICRO_OPERATION_NAMES.get(name),
          ...rest,
        ]);
      // Jepsen tests may label a transaction `:read` or `:write`, so a list of micro-operations overrides such a name.
      if (GENERIC_NAMES.has(json['f'])) json['f'] = 'txn';
    } else if (json['f'] === undefined && json['type'] === 'invoke' && isTriples(json['value']))
      json['f'] = 'txn';
    if (json['type'] === 'fail' && isTimeoutError(error)) {
      if (this.#timeoutPolicy === 'unknown') json['type'] = 'info';
      if (json['f'] !== 'read') this.#timedOut++;
    }
    const { 'final?': isFinal = json['final'], key } = json;
    if (isFinal !== undefined) {
      if (isFinal === true || isFinal === 'true') json['final'] = true;
      delete json['final?'];
    }
    if (typeof key === 'object' && key !== null) json['key'] = JSON.stringify(key);
    const lacksProcess = process === undefined || process === null;
    if (lacksProcess && json['f'] === 'txn')
      this.#hasSpareField ||= Object.keys(json).some((name) => !EVENT_FIELDS.has(name));
    if (json['type'] === 'invoke') this.#hasInvocations = true;
    else if (!this.#hasInvocations && isMicros(json['value'])) {
      this.#deferred.push({ record: json, text, line });
      return false;
    }
    if (lacksProcess) json['process'] = this.#processAssigner.of(json);
    if (lacksProcess && json['type'] === 'invoke') json['unknownClient'] = true;
    return true;
  }

  /**
   * Returns true only if `normalize` would leave the operation name and the value of an event unchanged, and has
   * already seen an invocation.
   */
  isNormal(json: Json): boolean {
    const { f, value } = json;
    if (!this.#hasInvocations || !this.#normalNames.has(f as string)) return false;
    if (!Array.isArray(value)) return true;
    if (hasNestedMaps(value)) return false;
    if (f !== 'txn' && splitVersion(value) !== undefined) return false;
    if (f === 'read' || f === 'write') return !isMicros(value);
    for (let i = 0; i < value.length; i++) {
      const name: unknown = Array.isArray(value[i]) ? value[i][0] : undefined;
      if (name === 'read' || name === 'write') return false;
    }
    return withCasPair(json) === json;
  }

  /**
   * The first completion that had no invocation, if later events show that the history does record invocations. Such a
   * completion is an error.
   */
  get firstUnpaired(): LocatedRecord | undefined {
    return this.#hasInvocations ? this.#deferred[0] : undefined;
  }

  /** Returns the events of the transactions for which only completions were recorded. */
  deferredEvents(): Iterable<LocatedRecord> {
    const timeOf = ({ record }: LocatedRecord): number => Number(record['time'] ?? Number.NaN);
    if (this.#deferred.every((completion) => Number.isFinite(timeOf(completion))))
      this.#deferred.sort((a, b) => timeOf(a) - timeOf(b));
    for (const { record } of this.#deferred) record['f'] = 'txn';
    return asConcurrentEvents(this.#deferred, ({ value }) => withoutResults(value));
  }

  notes(): string[] {
    const notes: string[] = [];
    if (this.#timedOut > 0) notes.push(timedOutNote(this.#timedOut, this.#timeoutPolicy));
    if (this.#processAssigner.some)
      notes.push(
        'the events have no process: completions were matched to invocations by their operations',
      );
    if (this.#deferred.length > 0)
      notes.push(
        `${plural(this.#deferred.length, 'transaction')} without invocations: ${knownOrderNote(this.#deferred)}`,
      );
    if (this.#hasSpareField) notes.push(CLIENT_FIELD_HINT);
    return notes;
  }
}

const EVENT_FIELDS = new Set('process type f key value result error index time'.split(' '));

/** Assigns processes to events that have none. A completion belongs to the only pending operation that it matches. */
class ProcessAssigner {
  readonly #open: (Json | undefined)[] = [];

  get some(): boolean {
    return this.#open.length > 0;
  }

  /**
   * Returns the process for an event. An invocation gets an idle process, and a completion gets the process of the open
   * operation that it matches, or `undefined` unless exactly one matches.
   */
  of(json: Json): number | undefined {
    if (json['type'] === 'invoke') {
      const idleProcess = this.#open.findIndex((open) => open === undefined);
      const client = idleProcess === -1 ? this.#open.length : idleProcess;
      this.#open[client] = json;
      return client;
    }
    const matching = [...this.#open.keys()].filter((client) => matches(this.#open[client], json));
    const [client] = matching;
    if (client === undefined || matching.length > 1) return undefined;
    this.#open[client] = undefined;
    return client;
  }
}

function matches(invoked: Json | undefined, completion: Json): boolean {
  if (invoked === undefined || (completion['f'] ?? invoked['f']) !== invoked['f']) return false;
  return !contradicts(
    String(invoked['f']),
    (invoked['value'] ?? null) as Value,
    (completion['value'] ?? null) as Value,
  );
}

/** Returns whether the value may be a list of micro-operations with unrecognized names. */
function isTriples(value: unknown): boolean {
  return Array.isArray(value) && value.every((micro) => Array.isArray(micro) && micro.length === 3);
}

/** Converts the event fields that are numbers, although some serializers write them as strings. */
function parseNumericFields(json: Json): void {
  const { process, time, index } = json;
  // A process name such as "1.2" must stay a string, because only integers are valid process numbers.
  if (typeof process === 'string' && !/\D/.test(process))
    json['process'] = numberIn(process) ?? process;
  // A timestamp with more than 15 digits may not fit in a double, so it stays a string until the parser makes it
  // relative to the first timestamp.
  if (typeof time === 'string' && time.length <= 15) json['time'] = numberIn(time) ?? time;
  if (typeof index === 'string') json['index'] = numberIn(index) ?? index;
}

/** The operation names that are replaced with `txn` if the event's value is a list of micro-operations. */
const GENERIC_NAMES = new Set<unknown>([undefined, null, 'read', 'write']);

/** Returns a transaction's micro-operations with the results of its reads replaced by nil, as in an invocation. */
function withoutResults(value: unknown): Value {
  return (value as readonly (readonly Value[])[]).map((micro) =>
    micro[0] === 'r' ? [micro[0], micro[1] ?? null, null] : micro,
  );
}
