/** Detects the format of a history from its first bytes. */
import { isDbcop } from '../tools/dbcop.ts';
import { isPlume } from '../tools/plume.ts';
import { isCsv } from './csv-events.ts';
import { type ColumnMap, mappedColumns, hasNonstandardNames } from '../rows/fields.ts';
import { isLog } from './log-events.ts';
import { isListRows } from './list-rows.ts';
import { isPrinted } from '../rows/printed.ts';
import { hasSnippet } from './snippet-events.ts';

export type Format =
  | 'jsonl'
  | 'json'
  | 'reformatted'
  | 'edn'
  | 'snippet'
  | 'lists'
  | 'log'
  | 'csv'
  | 'dbcop'
  | 'plume';

/**
 * Detects the format of a history from the start of its text. The result `jsonl` means one object with standard field
 * names per line, `reformatted` means a history with a header in another layout, `json` means any other JSON, and `log`
 * means events among other lines.
 */
export function sniffFormat(prefix: string): Format {
  const text = prefix.trimStart();
  if (REFORMATTED_HEADER.test(text)) return 'reformatted';
  if (isDbcop(text)) return 'dbcop';
  if (isPlume(text)) return 'plume';
  if (EDN_WITH_STRING_KEYS.test(text)) return 'edn';
  if (/^(?:\[\s*)*\{\s*["}]/.test(text) || /^\[\s*\]/.test(text))
    return text.startsWith('[') || isCommaSeparated(text) || !isNativeJson(text) ? 'json' : 'jsonl';
  if (text === '') return 'jsonl';
  if (isPrinted(text)) return 'json';
  if (isListRows(text)) return 'lists';
  if (/^[[(]?\s*(?:#\S|[;{(]|\{\s*:)/.test(text) || /^[[(]\s*[#{]/.test(text)) return 'edn';
  if (isLog(text)) return 'log';
  if (hasSnippet(text)) return 'snippet';
  return isCsv(text) ? 'csv' : 'log';
}

/** Matches a header in an array or on several lines, as `jq` writes it. Sorted members may precede `hermes`. */
const REFORMATTED_HEADER = /^(?:\[\s*\{|\{[\r\n])(?:[^{}]|\{[^{}]*\})*?"hermes"\s*:\s*\d/;

/** Matches an EDN map with string keys, such as `{"process" 0` or `{"type" :invoke`. */
const EDN_WITH_STRING_KEYS = /^[[(]?\s*\{\s*"\w+"\s+(?:["\d]|:(?!null|true|false)[a-z])/;

/** Returns whether JSON objects are separated by commas or share a line, which rules out JSON Lines. */
function isCommaSeparated(text: string): boolean {
  return /^.*\},\s*\n/.test(text) || /^\{[^{}]*\}[\s,]*?\{/.test(text.split('\n', 1)[0] ?? '');
}

/** Matches a JSON object with a named field. */
const JSON_OBJECT = /\{\s*["'][\w:]+["']\s*:/;

/**
 * Detects the format of a history, taking `--map` into account. With that flag, text that has no objects and is not a
 * Jepsen log is read as a table.
 */
export function detectFormat(prefix: string, map: ColumnMap | undefined): Format {
  const format = sniffFormat(prefix);
  if (map === undefined) return format;
  if (format === 'jsonl' || format === 'reformatted') return 'json';
  const isJepsenLog = mappedColumns(map).length === 0 && isLog(prefix);
  return format === 'log' && !isJepsenLog && !JSON_OBJECT.test(prefix) ? 'csv' : format;
}

/** Returns whether a part of a text may hold events, unlike prose or a command. */
export function mayHoldEvents(text: string): boolean {
  const prefix = text.trimStart().slice(0, 4096);
  // A heading, a link or a remark in parentheses would pass for EDN.
  if (prefix === '' || /^(?:#+ |\[[^\]]*\]\(|\([a-z]+ [a-z]+ [a-z])/i.test(prefix))
    return hasSnippet(prefix) || JSON_OBJECT.test(prefix);
  const hasPairs = /^(?:.*\s)?\w+=\S+ \w+=\S+ \w+=/m.test(prefix);
  return sniffFormat(prefix) !== 'log' || isLog(prefix) || JSON_OBJECT.test(prefix) || hasPairs;
}

/** Detects the format of a file, also considering its extension. */
export function detectFileFormat(path: string, prefix: string, map: ColumnMap | undefined): Format {
  return /\.[ct]sv(\.gz)?$/.test(path) ? 'csv' : detectFormat(prefix, map);
}

/** Matches an event whose key is stored inside its value, as in `"value":{"key":"a","value":1}`. */
const KEY_IN_VALUE = /"value"\s*:\s*\{\s*"key"\s*:[^,}]*(?:\}|,\s*"value")/;

/** Returns whether the first object is a header or an event with the standard field names. */
export function isNativeJson(text: string): boolean {
  const names = fieldNames(text);
  if (names.includes('hermes')) return true;
  const hasDateAsTime = /"time"\s*:\s*"\d+[-:/ ]/.test(text.slice(0, text.indexOf('}')));
  const isStandard = ['process', 'type', 'f'].every((name) => names.includes(name));
  // If the `process` field is a list, the object is a data frame with one list per column.
  if (/^\{[^[{}]*"process"\s*:\s*\[/.test(text)) return false;
  if (KEY_IN_VALUE.test(text.slice(0, text.indexOf('}') + 1))) return false;
  return isStandard && !hasDateAsTime && !hasNonstandardNames(names);
}

function fieldNames(text: string): string[] {
  const [object = ''] = /\{[^{}]*/.exec(text) ?? [];
  return [...object.matchAll(/"([^"\s]+)"\s*:/g)].map(([, name = '']) => name);
}
