/**
 * Maps the columns of a table or the fields of a JSON object to event fields. The mapping comes from `--map`, or else
 * from column names that are unambiguous.
 */
import { UserError } from '../../../base/user-error.ts';
import { isOperation, parseEventType } from '../../conventions/vocabulary.ts';
import { parseValueName } from './value-map.ts';

/** The event fields, each with the column names that identify it. */
const FIELD_COLUMN_NAMES = {
  process: ['process', 'p', 'client', 'thread', 'worker', 'session', 'proc'],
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
  new: [],
  version: [],
  ifversion: [],
  unknown: [],
  txn: [],
  date: [],
} as const;
export type Field = keyof typeof FIELD_COLUMN_NAMES;
const FIELD_NAMES = Object.keys(FIELD_COLUMN_NAMES) as Field[];

/** The names of a field that holds an operation's result. */
export const RESULT_NAMES: readonly string[] = FIELD_COLUMN_NAMES.result;

/** Matches a key column that is named after the kind of object under test, such as `register` or `queue`. */
const OBJECT_KIND =
  /^(?:register|variable|lock|mutex|resource|queue|topic|list|set|counter|account)$/;
/**
 * Patterns for column names such as `threadId` or `Operation Type`, which identify a field only if no column has one of
 * the field's usual names.
 */
const FALLBACK_NAMES: Readonly<Partial<Record<Field, RegExp>>> = {
  process:
    /^(?:process|client|thread|worker|session)(?:id|name|no|number)$|^(?:conn|connection|tid|pid|user|owner|holder|actor|goroutine)(?:id)?$/,
  outcome:
    /^(?:ok|succeeded|successful|acked|acknowledged|applied|swapped|acquired|granted|committed|(?:http|status|response|httpstatus|grpc|result)?code)$/,
  f: /^(?:op|operation|command|method|function)(?:type|name)$/,
  key: OBJECT_KIND,
  value:
    /^(?:body|payload|data|args|arguments|update|updated|desired|delta|amount|elem|element|item|member)$/,
  result: /^(?:reply|answer|retval|returnvalue|got)$/,
  time: /^(?:nanotime|datetime|date)$/,
  date: /^(?:date|day)$/,
  run: /^(?:run|test|testrun|trial|experiment|seed|iteration|round|repetition|rep)(?:id|no|number|name)?$/,
  txn: /^(?:txn|transaction)(?:id|no|number)?$|^tx(?:id|no|number)$/,
  node: /^(?:node|server|replica|host)(?:id|name|no|number)$/,
  error:
    /^(?:err|exception|failure|message|errormessage|errmsg|errno|err(?:or)?code|sqlstate|exit(?:code|status)|returncode|rc|failed|timeout|timedout|aborted|crashed)$/,
};
/**
 * Patterns for column names that may or may not hold the given field. Such a column is used only if the data does not
 * contradict that interpretation.
 */
const AMBIGUOUS_NAMES: Readonly<Partial<Record<Field, RegExp>>> = {
  outcome: /code$/,
  key: new RegExp(`^(?:path|uri|url)$|${OBJECT_KIND.source}`),
  result: FALLBACK_NAMES.result as RegExp,
  error: /^(?:message|timeout)$/,
  run: /^(?:seed|iteration|round|rep)/,
};
/** Matches a column of operation IDs, which pairs invocations with completions if the history has no client column. */
const OPERATION_ID = /^(?:op|operation|call|request|req)?id$/;
/** The names of columns that hold the event type only if their values are words such as `invoke` and `ok`. */
const POSSIBLE_TYPE_COLUMNS = ['kind', 'msg', 'message'];
/** Matches the names of boolean success columns. */
const SUCCESS_COLUMN =
  /^(?:success|ok|succeeded|successful|acked|acknowledged|applied|swapped|acquired|granted)$/;

/** Returns whether 1 and 0 in a column with this name mean success and failure. */
export function isSuccessColumn(name: string): boolean {
  return SUCCESS_COLUMN.test(normalizeName(name));
}

/**
 * The parsed value of `--map`. It maps each event field to a column name or 1-based column number, and each value to
 * its words in the file (`value-map.ts`).
 */
export type ColumnMap = Readonly<Record<string, string>>;

/** Returns the `--map` entries that assign a column to an event field, as opposed to translating a value. */
export function mappedColumns(map: ColumnMap): readonly (readonly [Field, string])[] {
  return Object.entries(map).filter((pair): pair is [Field, string] =>
    Object.hasOwn(FIELD_COLUMN_NAMES, pair[0]),
  );
}

/** Returns the indices of the columns that `--map ignore=COLUMN` names. */
export function ignoredColumns({ ignore }: ColumnMap, names: readonly string[]): number[] {
  // The word `result` stands for the results of updates, whose column may also hold those of reads.
  return ignore?.split(',').map((name) => (name === 'result' ? -1 : findColumn(name, names))) ?? [];
}

/** The zero-based index of the column that holds each event field. */
export type FieldColumns = Readonly<Partial<Record<Field, number>>> & {
  /** The event fields whose column has an ambiguous name and may therefore hold something else. */
  readonly uncertain?: ReadonlySet<Field>;
  /**
   * Whether the columns have Jepsen's field names, in which case a read of nil may match any value, as in Jepsen's other
   * formats.
   */
  readonly hasJepsenNames?: boolean;
};

/** Parses a `--map` argument such as `process=client,f=op`. Throws a `UserError` if it is invalid. */
export function parseColumnMap(text: string): ColumnMap {
  const map: Record<string, string> = {};
  for (const part of text.split(',')) {
    const [, name = '', word = ''] = /^\s*(\w+(?::[^=]+?)?)\s*=\s*(.+?)\s*$/.exec(part) ?? [];
    const field = parseValueName(name)?.field ?? name;
    if (!Object.hasOwn(FIELD_COLUMN_NAMES, field) && name !== 'ignore' && name !== 'events')
      throw new UserError(
        `--map ${part}: ${field === '' ? 'expected FIELD=COLUMN' : `unknown field "${field}"`}.`,
        `The fields are ${FIELD_NAMES.join(', ')}. A column is given by name or by number, starting at 1. Values can be mapped too, as in read=0, ok=resp or value:nil=-, ignore=COLUMN disregards a column, and events=PATH selects a list in a document.`,
      );
    // A field has one column, whereas a value may have several words.
    const isRepeated =
      Object.hasOwn(map, name) && !Object.hasOwn(FIELD_COLUMN_NAMES, name) && name !== 'events';
    map[name] = isRepeated ? `${map[name]},${word}` : word;
  }
  return map;
}

/**
 * Information besides the column names that helps to identify fields. `values` holds the cells of the first row, and
 * `mayOmitOperation` is set if an earlier event may already have named the operation.
 */
interface ColumnHints {
  readonly values?: readonly unknown[];
  readonly mayOmitOperation?: boolean;
  /** A transaction needs no field other than its micro-operations. */
  readonly isTransaction?: boolean;
}

/**
 * Finds the column of each event field. Returns an error message if a field is ambiguous or a required one is missing.
 */
export function resolveColumns(
  names: readonly string[],
  map: ColumnMap,
  { values, mayOmitOperation = false, isTransaction = false }: ColumnHints = {},
): FieldColumns | string {
  const columns: Partial<Record<Field, number>> = {};
  const uncertain = new Set<Field>();
  for (const [field, column] of mappedColumns(map)) {
    const at = findColumn(column, names);
    if (at === -1)
      return `there is no column "${column}" for --map ${field}=${column}; the columns are ${names.join(', ')}.`;
    columns[field] = at;
  }
  const mappedIndices = new Set([...Object.values(columns), ...ignoredColumns(map, names)]);
  const columnsByField = guessFields(names, values);
  // A file with the fields `process`, `type` and `f` is assumed to follow Jepsen's conventions.
  const isJepsen = CORE_FIELDS.every((name) => names.includes(name));
  for (const field of FIELD_NAMES) {
    const available = (columnsByField[field] ?? []).filter((at) => !mappedIndices.has(at));
    // If an event has several timestamps, they imply the same order, so the one named `time` is used without asking.
    const exactMatch =
      isJepsen || field === 'time' || field === 'f'
        ? available.find((at) => names[at] === field)
        : undefined;
    // A top-level field takes precedence over fields of nested objects.
    const topLevel = available.filter((at) => names[at]?.includes('.') === false);
    const candidates =
      exactMatch !== undefined ? [exactMatch] : topLevel.length === 1 ? topLevel : available;
    if (columns[field] !== undefined || candidates.length === 0) continue;
    if (candidates.length > 1)
      return `the columns ${candidates.map((at) => names[at]).join(' and ')} could both be "${field}": choose one with --map ${field}=COLUMN.`;
    const [at = 0] = candidates;
    columns[field] = at;
    if (field === 'result' && /^(?:output|response)\./i.test(names[at] ?? '')) continue;
    if (AMBIGUOUS_NAMES[field]?.test(normalizeName(names[at] ?? '')) === true) uncertain.add(field);
  }
  // An event is instantaneous, so a row with a duration is a whole operation.
  const { type, duration, start, time } = columns;
  if (type === undefined && duration !== undefined && start === undefined && time !== undefined) {
    columns.start = time;
    delete columns.time;
  }
  // A row with a start time is a whole operation and has no event type, so its `type` column must name the operation.
  if (columns.start !== undefined && columns.f === undefined && columns.type !== undefined) {
    columns.f = columns.type;
    delete columns.type;
  }
  if (columns.type === undefined && columns.outcome !== undefined) {
    columns.type = columns.outcome;
    delete columns.outcome;
    if (uncertain.has('outcome')) uncertain.add('type');
  }
  const used = new Set([...Object.values(columns), ...mappedIndices]);
  // If no column is left for the client, completions are matched to invocations by their operations.
  const hasEventsOfOneClient =
    [columns.type, columns.f, columns.time].every((at) => at !== undefined) &&
    names.every((name, at) => name === '' || (used.has(at) && at !== columns.node));
  const missing =
    hasEventsOfOneClient || isTransaction
      ? undefined
      : findMissingField(columns, names, mayOmitOperation || ('value' in map && 'result' in map));
  return missing ?? { ...columns, uncertain, hasJepsenNames: isJepsen };
}

function findMissingField(
  columns: FieldColumns,
  names: readonly string[],
  mayOmitOperation: boolean,
): string | undefined {
  const { start, end, duration, value, result, txn } = columns;
  // Operations with start and end times need no process, and statements of transactions need no times either.
  const needsNoProcess =
    txn !== undefined ||
    (start !== undefined &&
      (end !== undefined || duration !== undefined) &&
      (value !== undefined || result !== undefined));
  const lacksOperation = columns.f === undefined && !mayOmitOperation;
  const lacksProcess = columns.process === undefined && !needsNoProcess;
  if (
    !lacksOperation &&
    !lacksProcess &&
    (columns.type !== undefined || start !== undefined || txn !== undefined)
  )
    return undefined;
  // `--map` needs one spare column for a missing operation name and another for any other missing fields, because a
  // column of transaction IDs replaces both the process and the event type.
  const mapCanHelp =
    names.length > 2 &&
    countSpareColumns(columns, names.length) > Number(lacksOperation && lacksProcess);
  const columnList = names.join(', ');
  if (!mapCanHelp)
    return `expected an event with a process, an operation, and either a type or start and end times, but found only ${columnList || 'an empty record'}.`;
  if (!lacksOperation && !lacksProcess)
    return 'no column gives the event type: use --map type=COLUMN (invoke, ok, fail, info), or --map start=COLUMN,end=COLUMN for one row per operation.';
  const [field, description] = lacksProcess ? ['process', 'process'] : ['f', 'operation'];
  const ofOneClient =
    lacksProcess && columns.type !== undefined && columns.time !== undefined
      ? ' If none is, disregard the further columns with --map ignore=COLUMN.'
      : '';
  return `cannot determine which column is the ${description}: specify it with --map ${field}=COLUMN; the columns are ${columnList}.${ofOneClient}`;
}

/** Counts the columns that hold none of the essential fields, and that `--map` could therefore assign to one. */
export function countSpareColumns(
  { process, type, f, key, value, start, end }: FieldColumns,
  total: number,
): number {
  return total - [process, type, f, key, value, start, end].filter((at) => at !== undefined).length;
}

const CORE_FIELDS = ['process', 'type', 'f'];

/** Returns whether the key, value or time field has a nonstandard name. */
export function hasNonstandardNames(names: readonly string[]): boolean {
  const columnsByField = guessFields(names);
  const optionalFields = ['key', 'value', 'time'] as const;
  return optionalFields.some(
    (field) => columnsByField[field] !== undefined && !names.includes(field),
  );
}

/** Counts the event fields that can be identified from the given column names. */
export function countKnownFields(names: readonly string[]): number {
  return Object.keys(guessFields(names)).length;
}

const fieldsByName = new Map<string, Field | undefined>();

/** Returns the event field that a name identifies on its own. */
export function fieldNamed(name: string): Field | undefined {
  return fieldsByName.getOrInsertComputed(name, () => Object.keys(guessFields([name]))[0] as Field);
}

/** Formats the column assignments in `--map` syntax. */
export function formatColumnMap(
  { uncertain: _, hasJepsenNames: __, ...columns }: FieldColumns,
  names: readonly string[],
): string[] {
  return Object.entries(columns).map(([field, at]) => `${field}=${names[at]}`);
}

function guessFields(
  names: readonly string[],
  values: readonly unknown[] = [],
): Partial<Record<Field, number[]>> {
  const columnsByField: Partial<Record<Field, number[]>> = {};
  const normalizedNames = names.map(normalizeName);
  for (const [at, name] of normalizedNames.entries()) {
    const field = FIELD_NAMES.find((each) =>
      (FIELD_COLUMN_NAMES[each] as readonly string[]).includes(name),
    );
    if (field !== undefined) (columnsByField[field] ??= []).push(at);
  }
  // A field such as `action` is the event type if it holds a word such as `call` and another field is the operation.
  const { f: candidates = [] } = columnsByField;
  const phase = candidates.find((at) => /^(?:call|invoke|return)$/i.test(String(values[at])));
  if (phase !== undefined && columnsByField.type === undefined)
    columnsByField.type = candidates.splice(candidates.indexOf(phase), 1);
  // Beside a field that names the operation, a number in a field such as `op` is an ID.
  const named = candidates.filter((at) => typeof values[at] === 'string');
  if (named.length > 0) columnsByField.f = named;
  const typeColumn = POSSIBLE_TYPE_COLUMNS.map((name) => normalizedNames.indexOf(name)).find((at) =>
    parseEventType(values[at]),
  );
  // In a table with start times, a `msg` or `message` column is a comment rather than the event type.
  if (
    typeColumn !== undefined &&
    (columnsByField.start === undefined || normalizedNames[typeColumn] === 'kind')
  )
    columnsByField.type ??= [typeColumn];
  for (const [field, pattern] of Object.entries(FALLBACK_NAMES) as [Field, RegExp][]) {
    const at = normalizedNames.findIndex(
      (name, i) => i !== columnsByField.type?.[0] && pattern.test(name),
    );
    if (at !== -1) columnsByField[field] ??= [at];
  }
  // Beside the expected value of a cas, `to` is the new one, whichever column the other updates use.
  const to = normalizedNames.indexOf('to');
  if (to !== -1 && columnsByField.old !== undefined)
    columnsByField[columnsByField.value === undefined ? 'value' : 'new'] = [to];
  // A date column serves as the timestamp if the table has no separate time column.
  if (columnsByField.date?.[0] === columnsByField.time?.[0])
    delete columnsByField[
      columnsByField.start === undefined && columnsByField.end === undefined ? 'date' : 'time'
    ];
  // A path or URL is the key only if the row also has an HTTP method. Otherwise, the URL may name the operation.
  const urlColumn = normalizedNames.findIndex((name) => /^(?:path|uri|url)$/.test(name));
  if (urlColumn !== -1 && normalizedNames.includes('method')) columnsByField.key ??= [urlColumn];
  const timeColumns = REQUEST_RESPONSE_TIMES.map(([, namePattern]) =>
    normalizedNames.findIndex((name) => namePattern.test(name)),
  );
  if (
    !timeColumns.includes(-1) &&
    columnsByField.start === undefined &&
    columnsByField.end === undefined &&
    columnsByField.type === undefined
  )
    for (const [i, [field]] of REQUEST_RESPONSE_TIMES.entries())
      columnsByField[field] = [timeColumns[i] as number];
  // Two numbered time columns, such as `t0` and `t1`, hold the start and the end of an operation.
  const [first, second] = columnsByField.time ?? [];
  if (first !== undefined && second !== undefined && /\d$/.test(names[first] ?? '')) {
    columnsByField.start ??= [first];
    columnsByField.end ??= [second];
    delete columnsByField.time;
  }
  const isWholeOperation =
    columnsByField.start !== undefined || columnsByField.duration !== undefined;
  for (const [field, recognize] of [
    ['type', parseEventType],
    ['f', operationIn],
  ] as const) {
    const assignedColumns = new Set(Object.values(columnsByField).flat());
    const at = values.findIndex(
      (value, i) => !assignedColumns.has(i) && recognize(value) !== undefined,
    );
    if (at !== -1 && !(field === 'type' && isWholeOperation)) columnsByField[field] ??= [at];
  }
  const kind = normalizedNames.indexOf('kind');
  if (values[kind] !== undefined || (kind !== -1 && isWholeOperation)) columnsByField.f ??= [kind];
  const operationIdColumn = normalizedNames.findIndex((name) => OPERATION_ID.test(name));
  if (operationIdColumn !== -1) columnsByField.process ??= [operationIdColumn];
  return columnsByField;
}

/** Returns the standard operation name that a cell holds, or undefined if it holds none. */
function operationIn(value: unknown): string | undefined {
  const word = typeof value === 'string' ? value.toLowerCase() : '';
  return isOperation(word) ? word : undefined;
}

/** Matches the unit suffix of a time column, as in `t_ns`, `startMs` or `time (µs)`. */
const UNIT_SUFFIX = /[_ (]+(?:ns|us|µs|ms|s|sec|seconds|nanos|micros|millis)\)?$/i;
const CAMEL_CASE_UNIT = /(?:Ns|Us|Ms|(?:Unix)?Nanos?|Micros|Millis)$/;

/** Returns the unit in the name of a time column, if any. */
export function unitFromName(name: string): string | undefined {
  const [unit] = UNIT_SUFFIX.exec(name) ?? CAMEL_CASE_UNIT.exec(name) ?? [];
  return unit?.replaceAll(/[_ ()]/g, '').toLowerCase();
}

/**
 * Patterns for pairs of column names such as `request_time` and `response_time`, which serve as the start and end times
 * if no column has a more usual name for them.
 */
const REQUEST_RESPONSE_TIMES = [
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
function normalizeName(name: string): string {
  const [, parentName = '', lastPart = name] = /^(\w+)\.(?:.*\.)?([^.]+)$/.exec(name) ?? [];
  const letters = lastPart
    .replace(UNIT_SUFFIX, '')
    .replace(CAMEL_CASE_UNIT, '')
    .toLowerCase()
    .replaceAll(/[^a-z]/g, '');
  const timeName = /^(\w{3,})(?:at|ts|time|timestamp)$/.exec(letters)?.[1];
  if (
    timeName !== undefined &&
    [...FIELD_COLUMN_NAMES.start, ...FIELD_COLUMN_NAMES.end].some((each) => each === timeName)
  )
    return timeName;
  if (/^(op|operation|request|input)$/i.test(parentName) && /^(type|kind|name)$/.test(letters))
    return 'op';
  if (letters === 'time')
    for (const field of ['start', 'end'] as const)
      if ((FIELD_COLUMN_NAMES[field] as readonly string[]).includes(parentName.toLowerCase()))
        return field;
  if (!/^(output|response)$/i.test(parentName)) return letters;
  if (letters === 'type') return 'outcome';
  return ['value', 'val', 'v'].includes(letters) ? 'result' : letters;
}

/** Finds a column by its name or else by its 1-based number. Returns −1 if there is no such column. */
export function findColumn(column: string, names: readonly string[]): number {
  const exactMatch = names.indexOf(column);
  if (exactMatch !== -1) return exactMatch;
  const lowercase = column.trim().toLowerCase();
  const looseMatch = names.findIndex((name) => name.trim().toLowerCase() === lowercase);
  return looseMatch === -1 ? columnIndex(column, names.length) : looseMatch;
}

/** Converts a 1-based column number to an index, or returns −1 if it is not valid. */
export function columnIndex(column: string, count: number): number {
  const number = Number(column);
  return Number.isInteger(number) && number >= 1 && number <= count ? number - 1 : -1;
}
