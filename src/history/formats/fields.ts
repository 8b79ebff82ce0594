/**
 * Which column of a table, or which field of a JSON object, is what: by `--map`, or else by the names, where they
 * leave no doubt.
 */
import { UserError } from '../../base/user-error.ts';
import { isOperation, typeOf } from './words.ts';

/** What a column may be, each with the names by which it is known. */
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

/** Names of a field that holds what came back. */
export const RESULT_NAMES: readonly string[] = FIELDS.result;

/** What an operation is done to may be called by its kind. */
const THING = /^(?:register|variable|lock|mutex|resource|queue|topic|list|set|counter|account)$/;
/** Names that count where no better one is there: `threadId`, `Operation Type`. */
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
/** Names that may say something else, too: what they hold counts where nothing in the file speaks against it. */
const UNSURE: Readonly<Partial<Record<Field, RegExp>>> = {
  outcome: /code$/,
  key: new RegExp(`^(?:path|uri|url)$|${THING.source}`),
  result: ALSO.result as RegExp,
  error: /^(?:message|timeout)$/,
  run: /^(?:seed|iteration|round|rep)/,
};
/** What an operation is called by itself tells its two events from others, where no client is named. */
const OWN_NAME = /^(?:op|operation|call|request|req)?id$/;
/** A column of any of these names says what its words say: what kind of event it is. */
const ANY_KIND = ['kind', 'msg', 'message'];
/** `success` of 1 and 0. */
const TRUTH =
  /^(?:success|ok|succeeded|successful|acked|acknowledged|applied|swapped|acquired|granted)$/;

/** Do 1 and 0 in a column of this name say whether an operation succeeded? */
export function isTruth(name: string): boolean {
  return TRUTH.test(bareName(name));
}

/** Which column each field is in: its name, or its number, from 1. And what operations are called: `read=0`. */
export type ColumnMap = Readonly<Record<string, string>>;

/** What it says of columns. */
export function columnsIn(map: ColumnMap): readonly (readonly [Field, string])[] {
  return Object.entries(map).filter((pair): pair is [Field, string] =>
    Object.hasOwn(FIELDS, pair[0]),
  );
}

/** What it says of operations: each by what it is called. */
export function operationsIn(map: ColumnMap): ReadonlyMap<unknown, string> {
  return new Map(
    Object.entries(map).flatMap(([name, called]) => (isOperation(name) ? [[called, name]] : [])),
  );
}

/** Where each field stands, from 0. */
export type Columns = Readonly<Partial<Record<Field, number>>> & {
  /** Fields that were found by a name that may say something else. */
  readonly unsure?: ReadonlySet<Field>;
  /** Jepsen's own: a read of nil says nothing there, as in its other files. */
  readonly isJepsens?: boolean;
};

/** `process=client,f=op` as a map. Throws a `UserError`. */
export function columnMap(text: string): ColumnMap {
  const pairs = text.split(',').map((part) => {
    const [, field = '', column = ''] = /^\s*(\w+)\s*=\s*(.+?)\s*$/.exec(part) ?? [];
    if (Object.hasOwn(FIELDS, field) || isOperation(field)) return [field, column] as const;
    throw new UserError(
      `--map ${part}: ${field === '' ? 'expected FIELD=COLUMN' : `there is no field "${field}"`}.`,
      `Fields are ${FIELD_NAMES.join(', ')}; a column is named, or numbered from 1. Operations may stand there too, with what they are called: read=0.`,
    );
  });
  return Object.fromEntries(pairs);
}

/** What is known beside the names: the first values; `isLater`: an event before said what is done. */
interface Known {
  readonly values?: readonly unknown[];
  readonly isLater?: boolean;
}

/** Where the fields stand among these names; a sentence says why that is not clear. */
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
      return `there is no column "${told}" for --map ${field}=${told}; there are ${names.join(', ')}.`;
    columns[field] = at;
  }
  const taken = new Set(Object.values(columns));
  const found = guessed(names, values);
  // Who uses three of our names means them.
  const jepsens = OURS.every((name) => names.includes(name));
  for (const field of FIELD_NAMES) {
    const all = (found[field] ?? []).filter((at) => !taken.has(at));
    // Two times of one event say the same of its order.
    const own = jepsens || field === 'time' ? all.find((at) => names[at] === field) : undefined;
    // A field of the event itself goes before those of objects in it.
    const outer = all.filter((at) => names[at]?.includes('.') === false);
    const places = own !== undefined ? [own] : outer.length === 1 ? outer : all;
    if (columns[field] !== undefined || places.length === 0) continue;
    if (places.length > 1)
      return `the columns ${places.map((at) => names[at]).join(' and ')} could both be "${field}": say which with --map ${field}=COLUMN.`;
    const [at = 0] = places;
    columns[field] = at;
    if (UNSURE[field]?.test(bareName(names[at] ?? '')) === true) unsure.add(field);
  }
  // An event takes no time: with a duration it is a whole operation.
  const { type, duration, start, time } = columns;
  if (type === undefined && duration !== undefined && start === undefined && time !== undefined) {
    columns.start = time;
    delete columns.time;
  }
  // Whole operations have no kinds of events: what is called a type then is the operation.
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
  // Operations with both of their times need nobody who did them; steps of transactions not even times.
  const alone =
    txn !== undefined ||
    (start !== undefined && (end ?? duration) !== undefined && (value ?? result) !== undefined);
  for (const field of ['process', 'f'] as const)
    if (columns[field] === undefined && !(field === 'f' ? isLater : alone))
      return `no column is known to be the ${field === 'f' ? 'operation' : field}: say which with --map ${field}=COLUMN; there are ${names.join(', ')}.`;
  return (columns.type ?? start ?? txn) === undefined
    ? 'no column says what each row is: --map type=COLUMN (invoke, ok, fail, info), or --map start=COLUMN,end=COLUMN for one row per operation.'
    : undefined;
}

const OURS = ['process', 'type', 'f'];

/** Do these names say key, value or time by another one than ours? */
export function speaksOtherwise(names: readonly string[]): boolean {
  const found = guessed(names);
  const others = ['key', 'value', 'time'] as const;
  return others.some((field) => found[field] !== undefined && !names.includes(field));
}

/** How many fields these names tell. */
export function fieldsIn(names: readonly string[]): number {
  return Object.keys(guessed(names)).length;
}

/** The parts of the map as it would be typed. */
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
  // Beside a start any other of these is a remark.
  if (kind !== undefined && (found.start === undefined || bare[kind] === 'kind'))
    found.type ??= [kind];
  for (const [field, also] of Object.entries(ALSO) as [Field, RegExp][]) {
    const at = bare.findIndex((name, i) => i !== found.type?.[0] && also.test(name));
    if (at !== -1) found[field] ??= [at];
  }
  // Alone it holds the time, too.
  if (found.date?.[0] === found.time?.[0])
    delete found[(found.start ?? found.end) === undefined ? 'date' : 'time'];
  // Of HTTP; other addresses may tell what is done.
  const address = bare.findIndex((name) => /^(?:path|uri|url)$/.test(name));
  if (address !== -1 && bare.includes('method')) found.key ??= [address];
  const moments = MOMENTS.map(([, moment]) => bare.findIndex((name) => moment.test(name)));
  if (!moments.includes(-1) && (found.start ?? found.end ?? found.type) === undefined)
    for (const [i, [field]] of MOMENTS.entries()) found[field] = [moments[i] as number];
  // `t0` and `t1`.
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

/** What an operation is called, in a column of any name. */
function operationIn(value: unknown): string | undefined {
  const word = typeof value === 'string' ? value.toLowerCase() : '';
  return isOperation(word) ? word : undefined;
}

/** Behind the name of a time: `t_ns`, `startMs`, `time (µs)`. */
const UNIT = /[_ (]+(?:ns|us|µs|ms|s|sec|seconds|nanos|micros|millis)\)?$/i;
const UNIT_IN_CAPITALS = /(?:Ns|Us|Ms|(?:Unix)?Nanos?|Micros|Millis)$/;

/** The unit that the name of a time tells. */
export function unitOf(name: string): string | undefined {
  const [unit] = UNIT.exec(name) ?? UNIT_IN_CAPITALS.exec(name) ?? [];
  return unit?.replaceAll(/[_ ()]/g, '').toLowerCase();
}

/** `request_time` and `response_time`: these are times where both are there, and no better ones. */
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

/** Letters alone; of `input.key` the part behind the last point, and `output.value` is the answer. */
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

/** By its name, else by its number; −1: there is none. */
export function placeOf(column: string, names: readonly string[]): number {
  const named = names.indexOf(column);
  if (named !== -1) return named;
  const bare = column.trim().toLowerCase();
  const alike = names.findIndex((name) => name.trim().toLowerCase() === bare);
  return alike === -1 ? numbered(column, names.length) : alike;
}

/** −1: it is no number of a column. */
export function numbered(column: string, count: number): number {
  const number = Number(column);
  return Number.isInteger(number) && number >= 1 && number <= count ? number - 1 : -1;
}
