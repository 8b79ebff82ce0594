/** Reads the settings in the text around a history of any format. */
import { MENTIONED_INITIAL, type OuterField, outerRoleOf } from '../../conventions/outer-fields.ts';
import { countKnownFields } from '../rows/fields.ts';
import { parseWord } from '../rows/printed.ts';
import { parseList } from './csv-events.ts';
import { jsonValue } from './json-events.ts';

const PREAMBLE_LINES_MAX = 20;
const COMMENT_START = /^\s*(?:#+(?![\w.]+\{)|;+|\/\/|--|\[[A-Z]+\])/;
/** Matches a setting such as `clients=3` or `initial value: {"x": 1}`. Its value may be a list such as `x=1,y=2`. */
const SETTING =
  /(?<![\w.:-])((?:initial |starting )?[a-z][\w-]*)\s*[:=]\s*(\{.*\}|\[.*\]|"[^"]*"|(?:\w+=[^\s,;]+,? ?)+|[^\s,;]+)/gi;

/** Matches a setting in two cells of a table, or an initial value after a space. */
const SETTING_ROW = /^\s*(?:([a-z][\w ]*)[,;\t]|(init\w*(?: value)?) )([^,;\s:=]+)[,;\s]*$/i;

const MENTION =
  /\binitial(?:ly|[ _-]?(?:value|state))?["']?(?: *[:=] *| (?:is |was |of )?)(-?\d+(?:\.\d+)?\b|"[^"\n]*"|\{[^{}\n]*\})/gi;

/** Returns the initial values that a text mentions anywhere, as in `the initial value is 7`. */
export function findMentions(text: string): OuterField[] {
  if (!/initial/i.test(text)) return [];
  return [...text.matchAll(MENTION)].map(([, x = '']) => [MENTIONED_INITIAL, parseSetting(x)]);
}

/**
 * Returns the settings before the first event, other than metadata, and the mentions of an initial value. In prose, only an
 * initial value counts as a setting.
 */
export function readPreamble(prefix: string): OuterField[] {
  const settings: [name: string, text: string][] = [];
  for (const line of prefix.split('\n', PREAMBLE_LINES_MAX)) {
    const text = line.replace(COMMENT_START, '').replace(SETTING_ROW, '$1$2=$3');
    const pairs = [...text.matchAll(SETTING)].map(([, name = '', x = '']): [string, string] => [
      name,
      x,
    ]);
    const rest = text.replaceAll(SETTING, '');
    const isEvent = /[[{(]/.test(rest) || countKnownFields(pairs.map(([name]) => name)) > 2;
    if (isEvent && !COMMENT_START.test(line)) break;
    settings.push(...pairs.filter(([name]) => !/\w/.test(rest) || outerRoleOf(name) === 'initial'));
  }
  // A name that several lines have belongs to events whose fields are not known.
  const fields = [...Map.groupBy(settings, ([name]) => name)].flatMap(
    ([name, [first, ...others]]) => {
      const role = outerRoleOf(name);
      const isSetting = role !== 'metadata' && (others.length === 0 || role === 'initial');
      return isSetting
        ? [first, ...others].map((each): OuterField => [name, parseSetting(each?.[1] ?? '')])
        : [];
    },
  );
  return [...fields, ...findMentions(prefix)];
}

function parseSetting(text: string): OuterField[1] {
  if (/^[[{"]/.test(text)) return jsonValue(parseList(text));
  const pairs = [...text.matchAll(/(\w+)=([^\s,]+)/g)];
  if (pairs.length === 0) return jsonValue(parseWord(text.replace(/\.$/, '')));
  return pairs.map(([, key = '', word = '']) => [key, jsonValue(parseWord(word))]);
}
