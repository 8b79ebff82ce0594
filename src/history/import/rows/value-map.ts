/** Translates the words of a file as `--map` says, as in `read=0`, `ok=resp` or `value:nil=-`. */
import { isOperation, parseEventType } from '../../conventions/vocabulary.ts';
import { exactNumber } from '../../exact-numbers.ts';

/** For each field, the values that its words stand for. */
export type ValueMap = ReadonlyMap<string, ReadonlyMap<string, unknown>>;

/** Returns the field and the value that the left side of an entry names. An operation or an event type needs no field. */
export function parseValueName(name: string): { field: string; value: string } | undefined {
  const [, field, value] = /^(\w+):(.+)$/.exec(name) ?? [];
  if (field !== undefined && value !== undefined) return { field, value };
  if (isOperation(name)) return { field: 'f', value: name };
  return parseEventType(name) === name ? { field: 'type', value: name } : undefined;
}

export function createValueMap(map: Readonly<Record<string, string>>): ValueMap {
  const valueMap = new Map<string, Map<string, unknown>>();
  for (const [name, words] of Object.entries(map)) {
    const { field, value } = parseValueName(name) ?? {};
    if (field === undefined || value === undefined) continue;
    const parsed = value === 'nil' ? null : /^-?\d+$/.test(value) ? exactNumber(value) : value;
    // A table may report how an operation ended in either column.
    for (const each of field === 'type' || field === 'outcome' ? TYPE_FIELDS : [field])
      for (const word of words.split(',')) valueMap.getOrInsert(each, new Map()).set(word, parsed);
  }
  return valueMap;
}

const TYPE_FIELDS = ['type', 'outcome'] as const;

export function translateCell(valueMap: ValueMap, field: string, cell: unknown): unknown {
  const values = valueMap.get(field);
  return values?.has(String(cell)) === true ? values.get(String(cell)) : cell;
}

export function translateRow(
  valueMap: ValueMap,
  columns: object,
  cells: readonly unknown[],
): readonly unknown[] {
  if (valueMap.size === 0) return cells;
  const translated = [...cells];
  for (const field of valueMap.keys()) {
    const at = Reflect.get(columns, field) as number | undefined;
    if (at !== undefined) translated[at] = translateCell(valueMap, field, cells[at]);
  }
  return translated;
}
