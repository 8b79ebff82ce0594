/** Attaches to a row's events the cells that the reader has not fully interpreted, so that the check accounts for them. */
import { FAILURE, isSuccessWord, isTransient, roleOf, sideOf } from './field-roles.ts';
import { type ColumnMap, type Field, ignoredColumns } from './fields.ts';
import { type ParsedRow, cellText } from './row-record.ts';
import { isRead, parseOutcome } from './vocabulary.ts';

type Json = Record<string, unknown>;

/** The names under which the check finds a column whose own name does not show its role. */
const ROLE_NAMES: Readonly<Partial<Record<Field, string>>> = {
  ...{ version: 'output.version', ifversion: 'input.version', unknown: 'output.unknown' },
  ...{ old: 'expected', found: 'found', error: 'error', type: 'status', outcome: 'status' },
};

/** Adds `fields` to the invocation and the completion, which are the same record if the row holds one event. */
export function addRemainingFields(row: ParsedRow, map: ColumnMap, invoke: Json, end: Json): void {
  const { columns, cells, names } = row;
  const ignored = ignoredColumns(map, names);
  if (map['ignore']?.split(',').includes('result') === true) delete end['result'];
  const fieldAt: Field[] = [];
  for (const field in columns) fieldAt[columns[field as Field] as number] = field as Field;
  for (let at = 0; at < cells.length; at++) {
    const [cell = null, field] = [cells[at], fieldAt[at]];
    if (cell === null || cell === '' || ignored.includes(at)) continue;
    let name = names[at] ?? '';
    if (field === undefined && /^(?:args|arguments)$/i.test(name)) continue;
    if (field === undefined ? isMetadata(name, cell, row) : isInterpreted(field, name, row, end))
      continue;
    if (field !== undefined && (roleOf(name) ?? 'metadata') === 'metadata')
      name = ROLE_NAMES[field] ?? name;
    if (field === 'version' || field === 'ifversion') name = ROLE_NAMES[field] as string;
    for (const record of [sideOf(name) !== 'output' && invoke, sideOf(name) !== 'input' && end])
      if (record !== false) ((record['fields'] ??= {}) as Json)[name] = cell;
  }
}

/** In a file with Jepsen's field names, any field is metadata unless it states a condition or an outcome. */
function isMetadata(name: string, cell: unknown, { columns }: ParsedRow): boolean {
  const role =
    roleOf(name) ?? (columns.hasJepsenNames === true || name === '' ? 'metadata' : undefined);
  return role === 'metadata' && !(typeof cell === 'string' && FAILURE.test(cell));
}

/** Returns whether the event's type and value already say all that the cell of an event field does. */
function isInterpreted(field: Field, name: string, row: ParsedRow, { f, type }: Json): boolean {
  const { columns, isAbsent, cellOf } = row;
  const cell = cellOf(field);
  switch (field) {
    case 'type':
    case 'outcome': {
      const isFailure = type === 'fail' && /^(?:false|\d+)$/i.test(cellText(cell));
      const isKnown = (parseOutcome(cell, true) !== undefined || isSuccessWord(cell)) && !isFailure;
      return isAbsent || isKnown;
    }
    case 'error':
      if (isAbsent || cell === null || columns.hasJepsenNames === true) return true;
      return type === 'info' || (type === 'fail' && isRead(f))
        ? isTransient(cellText(cell))
        : columns.uncertain?.has(field) === true;
    case 'found':
      return isRead(f) && (isAbsent || cell === 'true');
    case 'old':
      return /^(?:cas|compare)/.test(String(f));
    case 'index':
      return roleOf(name) !== 'version';
    default:
      return !(field in ROLE_NAMES);
  }
}
