/** Parses the flags in the page's text field by the definitions of `hermes check`, because oclif needs Node. */
import { DEFINITIONS } from 'virtual:check-flags';
import { didYouMean } from '../../../base/nearest.ts';
import { UserError } from '../../../base/user-error.ts';
import { parseColumnMap } from '../../../history/import/importer.ts';
import { type CheckFlags, toCheckJob } from '../../../report/check-flags.ts';
import type { CheckJob } from '../../../checkers/analyze/check-types.ts';

/** These concern files, threads, limits and the terminal. */
const UNAVAILABLE =
  /^(?:log-pattern|join|check-.*|steps|workers|verdict-only|report|open|verify|store)$/;
const NAMES = Object.keys(DEFINITIONS).filter((name) => !UNAVAILABLE.test(name));

/** Builds a check job. Throws a `UserError` for flags that the command would reject, or that the page cannot apply. */
export function buildJob(path: string, text: string): CheckJob {
  const given = Map.groupBy(splitFlags(text), ([name]) => name);
  const defaults = NAMES.map((name) => [name, DEFINITIONS[name]?.default]);
  const values = [...given].map(([name, same]) => {
    const other = DEFINITIONS[name]?.exclusive?.find((each) => given.has(each));
    if (other !== undefined) throw new UserError(`--${name} cannot be combined with --${other}.`);
    return [
      name,
      parseValues(
        name,
        same.map(([, value]) => value),
      ),
    ];
  });
  const flags = Object.fromEntries([...defaults, ...values]) as CheckFlags & { map?: string[] };
  return { path, ...toCheckJob(flags), map: flags.map && parseColumnMap(flags.map.join()) };
}

/** Splits `--name value` and `--name=value` with shell-style quoting. */
function splitFlags(text: string): [name: string, value: string | undefined][] {
  const flags: [string, string | undefined][] = [];
  for (let rest = text.trim(); rest !== '';) {
    const flag = /^--([\w-]+)(?:(?:=|\s+)(?!--)((?:'[^']*'|"[^"]*"|\S)+))?\s*/.exec(rest);
    const name = flag?.[1] ?? '';
    if (flag === null || !NAMES.includes(name))
      throw new UserError(
        `The page has no flag ${rest.split(/\s/)[0]}.`,
        `${didYouMean(name, NAMES)}Supported flags: ${NAMES.map((known) => `--${known}`).join(', ')}.`,
      );
    flags.push([name, flag[2]?.replaceAll(/(['"])(.*?)\1/gs, '$2')]);
    rest = rest.slice(flag[0].length);
  }
  return flags;
}

function parseValues(name: string, texts: readonly (string | undefined)[]): unknown {
  const { type, multiple, options, isInteger } = DEFINITIONS[name] ?? {};
  const [text] = texts;
  if (texts.some((each) => (each === undefined) !== (type === 'boolean')))
    throw new UserError(`--${name} ${type === 'boolean' ? 'takes no' : 'needs a'} value.`);
  if (text === undefined) return true;
  if (multiple) return texts;
  if (texts.length > 1) throw new UserError(`--${name} can be given only once.`);
  if (options?.includes(text) === false)
    throw new UserError(`Invalid --${name} "${text}".`, `Choose ${options.join(', ')}.`);
  if (isInteger && !/^-?\d+$/.test(text))
    throw new UserError(`Invalid --${name} "${text}": expected an integer.`);
  return isInteger ? Number(text) : text;
}
