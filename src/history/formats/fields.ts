/**
 * Maps the columns of a table or the fields of a JSON object to event fields, using `--map` or else names that are
 * unambiguous.
 */
import { UserError } from '../../base/user-error.ts';
import { isOperation, typeOf } from './words.ts';

/** The event fields, each with the column names that identify it. */
const FIELDS = {
  process: ['process', 'p', 'client', 'thread', 'worker', 'session'],
  type: ['type', 'event', 'eventtype', 'phase'],
  outcome: ['status', 'outcome', 'success'],
  f: ['f', 'op', 'operation', 'function', 'action', 'command', 'cmd', 'method'],
  key: ['key', 'k', 'object'],
  value: ['value', 'val', 'v', 'arg', 'argument', 'new', 'newvalue'],
  old: ['old', 'oldvalue', 'expected', 'expect', 'from', 'compare', 'previous'],
  result: ['result', 'output', 'returned', 'response', 'ret', 'res'],
  found: ['found', 'exists'],
  time: ['time', 'timestamp', 't', 'ts'],
  start: ['start', 'call', 'invoked', 'began', 'started', 'begin', 'invoke'],
  end: ['end', 'return', 'completed', 'finish', 'ended', 'finished', 'complete'],
  duration: ['duration', 'dur', 'latency', 'elapsed', 'took'],
  node: ['node', 'server', 'replica', 'host'],
  error: ['error'],
  index: ['index'],
  run: ['run'],
  txn: [],
  date: [],
} as const;
export type Field = keyof typeof FIELDS;
const FIELD_NAMES = Object.keys(FIELDS) as Field[];

/** The names of a field that holds an operation's result. */
export const RESULT_NAMES: readonly string[] = FIELDS.result;

/** The key column may be named after the kind of object. */
const THING = /^(?:register|variable|lock|mutex|resource|queue|topic|list|set|counter|account)$/;
/** Fallback names, such as `threadId` or `Operation Type`, which are used if there is no better match. */
const ALSO: Readonly<Partial<Record<Field, RegExp>>> = {
  process:
    /^(?:process|client|thread|worker|session)(?:id|name|no|number)$|^(?:conn|connection|tid|pid|user|owner|holder|actor|goroutine)(?:id)?$/,
  outcome:
    /^(?:ok|succeeded|successful|acked|acknowledged|applied|swapped|acquired|granted|(?:http|status|response|httpstatus|grpc|result)?code)$/,
  f: /^(?:op|operation|command|method|function)(?:type|name)$/,
  key: THING,
  value:
    /^(?:body|payload|data|args|arguments|update|updated|desired|delta|amount|element|item|member)$/,
  result: /^(?:reply|answer|retval|returnvalue|got)$/,
  time: /^(?:nanotime|datetime|date)$/,
  date: /^(?:date|day)$/,
  run: /^(?:run|test|testrun|trial|experiment|seed|iteration|round|repetition|rep)(?:id|no|number|name)?$/,
  txn: /^(?:txn|transaction)(?:id|no|number)?$|^tx(?:id|no|number)$/,
  node: /^(?:node|server|replica|host)(?:id|name|no|number)$/,
  error:
    /^(?:err|exception|failure|message|errormessage|errmsg|errno|err(?:or)?code|sqlstate|exit(?:code|status)|returncode|rc|failed|timeout|timedout|aborted|crashed)$/,
};
/** Ambiguous names, which are used only if nothing in the file contradicts that interpretation. */
const UNSURE: Readonly<Partial<Record<Field, RegExp>>> = {
  outcome: /code$/,
  key: new RegExp(`^(?:path|uri|url)$|${THING.source}`),
  result: ALSO.result as RegExp,
  error: /^(?:message|timeout)$/,
  run: /^(?:seed|iteration|round|rep)/,
};
/** If no client is named, an operation ID pairs an invocation with its completion. */
const OWN_NAME = /^(?:op|operation|call|request|req)?id$/;
/** A column with one of these names is the event type if its values are event types. */
const ANY_KIND = ['kind', 'msg', 'message'];
/** Matches the names of boolean success columns. */
const TRUTH =
  /^(?:success|ok|succeeded|successful|acked|acknowledged|applied|swapped|acquired|granted)$/;

/** Returns whether 1 and 0 in a column with this name mean success and failure. */
export function isTruth(name: string): boolean {
  return TRUTH.test(bareName(name));
}

/**
 * The parsed `--map`. It maps each field to a column name or 1-based number, and each operation to its name in the
 * file, as in `read=0`.
 */
export type ColumnMap = Readonly<Record<string, string>>;

/** Returns the entries of the map that assign columns. */
export function columnsIn(map: ColumnMap): readonly (readonly [Field, string])[] {
  return Object.entries(map).filter((pair): pair is [Field, string] =>
    Object.hasOwn(FIELDS, pair[0]),
  );
}

/** Returns the operations that the map renames, keyed by their name in the file. */
export function operationsIn(map: ColumnMap): ReadonlyMap<unknown, string> {
  return new Map(
    Object.entries(map).flatMap(([name, called]) => (isOperation(name) ? [[called, name]] : [])),
  );
}

/** The zero-based column index of each field. */
export type Columns = Readonly<Partial<Record<Field, number>>> & {
  /** The fields that were matched by an ambiguous name. */
  readonly unsure?: ReadonlySet<Field>;
  /** Whether these are Jepsen's field names, in which case reads of nil are ignored as in its other formats. */
  readonly isJepsens?: boolean;
};

/** Parses a `--map` argument such as `process=client,f=op`. Throws a `UserError` if it is invalid. */
export function columnMap(text: string): ColumnMap {
  const pairs = text.split(',').map((part) => {
    const [, field = '', column = ''] = /^\s*(\w+)\s*=\s*(.+?)\s*$/.exec(part) ?? [];
    if (Object.hasOwn(FIELDS, field) || isOperation(field)) return [field, column] as const;
    throw new UserError(
      `--map ${part}: ${field === '' ? 'expected FIELD=COLUMN' : `unknown field "${field}"`}.`,
      `The fields are ${FIELD_NAMES.join(', ')}. A column is given by name or by number, starting at 1. Operations can be mapped too, as in read=0.`,
    );
  });
  return Object.fromEntries(pairs);
}

/**
 * Hints in addition to the names: the values of the first row, and whether an earlier event already named the
 * operation.
 */
interface Known {
  readonly values?: readonly unknown[];
  readonly isLater?: boolean;
}

/** Locates each field among the column names, or returns an error message if that is ambiguous. */
export function columnsOf(
  names: readonly string[],
  map: ColumnMap,
  { values, isLater = false }: Known = {},
): Columns | string {
  const columns: Partial<Record<Field, number>> = {};
  const unsure = new Set<Field>();
  for (const [field, told] of columnsIn(map)) {
    const at = placeOf(told, names);
    if (at === -1)
      return `there is no column "${told}" for --map ${field}=${told}; the columns are ${names.join(', ')}.`;
    columns[field] = at;
  }
  const taken = new Set(Object.values(columns));
  const found = guessed(names, values);
  // A file that uses all three of Jepsen's core names is assumed to follow its conventions.
  const jepsens = OURS.every((name) => names.includes(name));
  for (const field of FIELD_NAMES) {
    const all = (found[field] ?? []).filter((at) => !taken.has(at));
    // Two timestamps of one event imply the same order, so either will do.
    const own = jepsens || field === 'time' ? all.find((at) => names[at] === field) : undefined;
    // A top-level field takes precedence over fields of nested objects.
    const outer = all.filter((at) => names[at]?.includes('.') === false);
    const places = own !== undefined ? [own] : outer.length === 1 ? outer : all;
    if (columns[field] !== undefined || places.length === 0) continue;
    if (places.length > 1)
      return `the columns ${places.map((at) => names[at]).join(' and ')} could both be "${field}": choose one with --map ${field}=COLUMN.`;
    const [at = 0] = places;
    columns[field] = at;
    if (UNSURE[field]?.test(bareName(names[at] ?? '')) === true) unsure.add(field);
  }
  // An event is instantaneous, so a row with a duration is a whole operation.
  const { type, duration, start, time } = columns;
  if (type === undefined && duration !== undefined && start === undefined && time !== undefined) {
    columns.start = time;
    delete columns.time;
  }
  // Whole operations have no event type, so a type column names the operation.
  if (columns.start !== undefined && columns.f === undefined && columns.type !== undefined) {
    columns.f = columns.type;
    delete columns.type;
  }
  if (columns.type === undefined && columns.outcome !== undefined) {
    columns.type = columns.outcome;
    delete columns.outcome;
    if (unsure.has('outcome')) unsure.add('type');
  }
  return missing(columns, names, isLater) ?? { ...columns, unsure, isJepsens: jepsens };
}

function missing(columns: Columns, names: readonly string[], isLater: boolean): string | undefined {
  const { start, end, duration, value, result, txn } = columns;
  // Operations with start and end times need no process, and statements of transactions need no times either.
  const alone =
    txn !== undefined ||
    (start !== undefined && (end ?? duration) !== undefined && (value ?? result) !== undefined);
  for (const field of ['process', 'f'] as const)
    if (columns[field] === undefined && !(field === 'f' ? isLater : alone))
      return `cannot determine which column is the ${field === 'f' ? 'operation' : field}: specify it with --map ${field}=COLUMN; the columns are ${names.join(', ')}.`;
  return (columns.type ?? start ?? txn) === undefined
    ? 'no column gives the event type: use --map type=COLUMN (invoke, ok, fail, info), or --map start=COLUMN,end=COLUMN for one row per operation.'
    : undefined;
}

const OURS = ['process', 'type', 'f'];

/** Returns whether the key, value or time field has a nonstandard name. */
export function speaksOtherwise(names: readonly string[]): boolean {
  const found = guessed(names);
  const others = ['key', 'value', 'time'] as const;
  return others.some((field) => found[field] !== undefined && !names.includes(field));
}

/** Counts the fields that these names identify. */
export function fieldsIn(names: readonly string[]): number {
  return Object.keys(guessed(names)).length;
}

/** Formats the column assignments in `--map` syntax. */
export function toldMap(
  { unsure: _, isJepsens: __, ...columns }: Columns,
  names: readonly string[],
): string[] {
  return Object.entries(columns).map(([field, at]) => `${field}=${names[at]}`);
}

function guessed(
  names: readonly string[],
  values: readonly unknown[] = [],
): Partial<Record<Field, number[]>> {
  const found: Partial<Record<Field, number[]>> = {};
  const bare = names.map(bareName);
  for (const [at, name] of bare.entries()) {
    const field = FIELD_NAMES.find((each) => (FIELDS[each] as readonly string[]).includes(name));
    if (field !== undefined) (found[field] ??= []).push(at);
  }
  const kind = ANY_KIND.map((name) => bare.indexOf(name)).find((at) => typeOf(values[at]));
  // If there is a start time, a `msg` or `message` column is only a comment.
  if (kind !== undefined && (found.start === undefined || bare[kind] === 'kind'))
    found.type ??= [kind];
  for (const [field, also] of Object.entries(ALSO) as [Field, RegExp][]) {
    const at = bare.findIndex((name, i) => i !== found.type?.[0] && also.test(name));
    if (at !== -1) found[field] ??= [at];
  }
  // A date column is the timestamp if there is no separate time.
  if (found.date?.[0] === found.time?.[0])
    delete found[(found.start ?? found.end) === undefined ? 'date' : 'time'];
  // Only an HTTP URL is a key. Other URLs may name the operation instead.
  const address = bare.findIndex((name) => /^(?:path|uri|url)$/.test(name));
  if (address !== -1 && bare.includes('method')) found.key ??= [address];
  const moments = MOMENTS.map(([, moment]) => bare.findIndex((name) => moment.test(name)));
  if (!moments.includes(-1) && (found.start ?? found.end ?? found.type) === undefined)
    for (const [i, [field]] of MOMENTS.entries()) found[field] = [moments[i] as number];
  // Numbered times such as `t0` and `t1` are the start and the end.
  const [first, second] = found.time ?? [];
  if (first !== undefined && second !== undefined && /\d$/.test(names[first] ?? '')) {
    found.start ??= [first];
    found.end ??= [second];
    delete found.time;
  }
  const isWhole = (found.start ?? found.duration) !== undefined;
  for (const [field, says] of [
    ['type', typeOf],
    ['f', operationIn],
  ] as const) {
    const told = new Set(Object.values(found).flat());
    const at = values.findIndex((value, i) => !told.has(i) && says(value) !== undefined);
    if (at !== -1 && !(field === 'type' && isWhole)) found[field] ??= [at];
  }
  if (values[bare.indexOf('kind')] !== undefined) found.f ??= [bare.indexOf('kind')];
  const own = bare.findIndex((name) => OWN_NAME.test(name));
  if (own !== -1) found.process ??= [own];
  return found;
}

/** Returns the operation that a value names, if any. */
function operationIn(value: unknown): string | undefined {
  const word = typeof value === 'string' ? value.toLowerCase() : '';
  return isOperation(word) ? word : undefined;
}

/** Matches the unit suffix of a time column, as in `t_ns`, `startMs` or `time (µs)`. */
const UNIT = /[_ (]+(?:ns|us|µs|ms|s|sec|seconds|nanos|micros|millis)\)?$/i;
const UNIT_IN_CAPITALS = /(?:Ns|Us|Ms|(?:Unix)?Nanos?|Micros|Millis)$/;

/** Returns the unit in the name of a time column, if any. */
export function unitOf(name: string): string | undefined {
  const [unit] = UNIT.exec(name) ?? UNIT_IN_CAPITALS.exec(name) ?? [];
  return unit?.replaceAll(/[_ ()]/g, '').toLowerCase();
}

/**
 * Names such as `request_time` and `response_time`, which are used as start and end if both exist and there is no
 * better match.
 */
const MOMENTS = [
  [
    'start',
    /^(?:sent|issued|submitted|inv)$|^(?:req|request|sent|invocation)(?:at|ts|time|timestamp)$/,
  ],
  [
    'end',
    /^(?:received|acked|resp)$|^(?:res|resp|response|reply|received)(?:at|ts|time|timestamp)$/,
  ],
] as const;

/**
 * Reduces a column name to lowercase letters. A nested name such as `input.key` uses its last part, except that
 * `output.value` is the result.
 */
function bareName(name: string): string {
  const [, around = '', inner = name] = /^(\w+)\.(?:.*\.)?([^.]+)$/.exec(name) ?? [];
  const bare = inner
    .replace(UNIT, '')
    .replace(UNIT_IN_CAPITALS, '')
    .toLowerCase()
    .replaceAll(/[^a-z]/g, '');
  const moment = /^(\w{3,})(?:at|ts|time|timestamp)$/.exec(bare)?.[1];
  if (moment !== undefined && [...FIELDS.start, ...FIELDS.end].some((each) => each === moment))
    return moment;
  if (/^(op|operation|request|input)$/i.test(around) && /^(type|kind|name)$/.test(bare))
    return 'op';
  if (bare === 'time')
    for (const field of ['start', 'end'] as const)
      if ((FIELDS[field] as readonly string[]).includes(around.toLowerCase())) return field;
  if (!/^(output|response)$/i.test(around)) return bare;
  if (bare === 'type') return 'outcome';
  return ['value', 'val', 'v'].includes(bare) ? 'result' : bare;
}

/** Finds a column by name or else by number. Returns −1 if there is none. */
export function placeOf(column: string, names: readonly string[]): number {
  const named = names.indexOf(column);
  if (named !== -1) return named;
  const bare = column.trim().toLowerCase();
  const alike = names.findIndex((name) => name.trim().toLowerCase() === bare);
  return alike === -1 ? numbered(column, names.length) : alike;
}

/** Converts a 1-based column number to an index, or returns −1 if it is not valid. */
export function numbered(column: string, count: number): number {
  const number = Number(column);
  return Number.isInteger(number) && number >= 1 && number <= count ? number - 1 : -1;
}
