/** Parses the `hermes check` flags typed into the page's text field. */
import { didYouMean } from '../../../base/nearest.ts';
import { UserError } from '../../../base/user-error.ts';
import { parseColumnMap } from '../../../history/import/importer.ts';
import { type CheckFlags, toCheckJob } from '../../../report/check-flags.ts';
import type { CheckJob } from '../../../checkers/analyze/check-types.ts';

const CHOICES: Readonly<Record<string, readonly string[]>> = {
  algorithm: ['auto', 'zones', 'frontier', 'wgl', 'linear', 'competition'],
  independent: ['auto', 'yes', 'no'],
  'nil-read': ['any', 'unset'],
  'failed-cas': ['ignore', 'observed'],
  'timed-out': ['failed', 'unknown'],
};
const LISTS = ['checker', 'consistency-models'];
const SWITCHES = ['wfr-keys', 'sequential-keys', 'linearizable-keys'];
const KNOWN_FLAGS = [...Object.keys(CHOICES), 'model', ...LISTS, 'init', 'map', ...SWITCHES];

/** Builds a check job. Throws a `UserError` on an unknown flag. */
export function buildJob(path: string, text: string): CheckJob {
  const parsed = parse(text);
  const map = parsed.get('map');
  const values = [...parsed].map(([name, value]) => [name, parseValue(name, value)]);
  const flags = { algorithm: 'auto', ...Object.fromEntries(values) } as CheckFlags;
  return { path, ...toCheckJob(flags), map: map === undefined ? undefined : parseColumnMap(map) };
}

/** Parses `--name value` and `--name=value` with shell-style quoting. */
function parse(text: string): Map<string, string> {
  const flagValues = new Map<string, string>();
  let rest = text.trim();
  while (rest !== '') {
    const flag = /^--([\w-]+)(?:(?:=|\s+)(?!--)('[^']*'|"[^"]*"|\S+))?\s*/.exec(rest);
    const name = flag?.[1] ?? '';
    if (flag === null || !KNOWN_FLAGS.includes(name))
      throw new UserError(
        `Unknown flag ${rest.split(/\s/)[0]}.`,
        `${didYouMean(name, KNOWN_FLAGS)}Supported flags: ${KNOWN_FLAGS.map((known) => `--${known}`).join(', ')}.`,
      );
    flagValues.set(name, (flag[2] ?? '').replace(/^(['"])(.*)\1$/s, '$2'));
    rest = rest.slice(flag[0].length);
  }
  return flagValues;
}

function parseValue(name: string, text: string): string | readonly string[] | true {
  if (SWITCHES.includes(name)) return true;
  if (LISTS.includes(name)) return [text];
  const choices = CHOICES[name];
  if (choices === undefined || choices.includes(text)) return text;
  throw new UserError(`Invalid --${name} "${text}".`, `Choose ${choices.join(', ')}.`);
}
