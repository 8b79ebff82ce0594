/** Which format a history has, from how it begins. */
import { isCsv } from './csv-events.ts';
import { type ColumnMap, columnsIn, speaksOtherwise } from './fields.ts';
import { isLog } from './log-events.ts';
import { isListRows } from './list-rows.ts';
import { isPrinted } from './printed.ts';
import { hasSnippet } from './snippet-events.ts';

export type Format = 'jsonl' | 'json' | 'edn' | 'snippet' | 'lists' | 'log' | 'csv';

/** `jsonl`: an object with our names per line; `json`: objects of any other form; `log`: events among other lines. */
export function sniffFormat(begin: string): Format {
  const text = begin.replace(/^\uFEFF/, '').trimStart();
  if (TEXT_KEY.test(text)) return 'edn';
  if (/^(?:\[\s*)*\{\s*["}]/.test(text) || /^\[\s*\]/.test(text))
    return text.startsWith('[') || isParted(text) || !isOurs(text) ? 'json' : 'jsonl';
  if (text === '') return 'jsonl';
  if (isPrinted(text)) return 'json';
  if (isListRows(text)) return 'lists';
  if (/^[[(]?\s*(?:#\S|[;{(]|\{\s*:)/.test(text) || /^[[(]\s*[#{]/.test(text)) return 'edn';
  if (isLog(text)) return 'log';
  if (hasSnippet(text)) return 'snippet';
  return isCsv(text) ? 'csv' : 'log';
}

/** `{"process" 0`, `{"type" :invoke`: a map of EDN whose keys are texts. */
const TEXT_KEY = /^[[(]?\s*\{\s*"\w+"\s+(?:["\d]|:(?!null|true|false)[a-z])/;

/** Lines out of an array, with its commas; or objects without line breaks between them. */
function isParted(text: string): boolean {
  return /^.*\},\s*\n/.test(text) || /^\{[^{}]*\}[\s,]*?\{/.test(text.split('\n', 1)[0] ?? '');
}

/** Is there a JSON object with names in it? */
const OBJECT = /\{\s*["'][\w:]+["']\s*:/;

/** The same with a map of fields: what is no object then is a table. */
export function formatOf(begin: string, map: ColumnMap | undefined): Format {
  const format = sniffFormat(begin);
  if (map === undefined) return format;
  if (format === 'jsonl') return 'json';
  const isJepsens = columnsIn(map).length === 0 && isLog(begin);
  return format === 'log' && !isJepsens && !OBJECT.test(begin) ? 'csv' : format;
}

/** The same of a file, whose name may tell. */
export function formatIn(path: string, begin: string, map: ColumnMap | undefined): Format {
  return /\.[ct]sv(\.gz)?$/.test(path) ? 'csv' : formatOf(begin, map);
}

/** `"value":{"key":"a","value":1}`, or the key alone. */
const KEY_IN_VALUE = /"value"\s*:\s*\{\s*"key"\s*:[^,}]*(?:\}|,\s*"value")/;

/** Does the first object hold a header, or an event with our names? */
export function isOurs(text: string): boolean {
  const names = namesIn(text);
  if (names.includes('hermes')) return true;
  const dated = /"time"\s*:\s*"\d+[-:/ ]/.test(text.slice(0, text.indexOf('}')));
  const ours = ['process', 'type', 'f'].every((name) => names.includes(name));
  // All processes in one list: that is a data frame.
  if (/^\{[^[{}]*"process"\s*:\s*\[/.test(text)) return false;
  if (KEY_IN_VALUE.test(text.slice(0, text.indexOf('}') + 1))) return false;
  return ours && !dated && !speaksOtherwise(names);
}

function namesIn(text: string): string[] {
  const [object = ''] = /\{[^{}]*/.exec(text) ?? [];
  return [...object.matchAll(/"([^"\s]+)"\s*:/g)].map(([, name = '']) => name);
}
