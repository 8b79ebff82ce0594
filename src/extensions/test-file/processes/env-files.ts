/** Reads the environment files that an application may load by itself. Their values are never passed to a process. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { parseEnv } from 'node:util';

const ENV_FILE = /^\.env|\.env$/;
/** A larger file is not configuration, and parsing it could take minutes. */
const MAX_FILE_BYTES = 1e6;
/**
 * A line as other loaders read it. Node ends an unquoted value at any `#`, which Django's keys often contain. It also ignores
 * `NAME: value`, which the dotenv packages of npm and Ruby accept, and all definitions of a variable but the last.
 */
const DEFINITION =
  /^(?:export )?(\w+)(?: ?= ?|: )(?:"(.*?)"|'(.*?)'|([^\s"'#]\S*(?: +[^\s#]\S*)*))/gm;
/** An innermost `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME:+alternative}` or `${NAME:?message}`. The colon is optional. */
const REFERENCE = /(?<!\\)\$(?:(\w+)|\{(\w+)(?::?([-+?])([^{}]*))?\})/g;
/** These limits end the expansion of variables that refer to each other. */
const MAX_DEPTH = 8;
const MAX_EXPANDED_LENGTH = 8192;
/** Marks the position of an undefined reference. No variable can contain this character. */
const UNDEFINED = '\0';
/** A shorter remainder, such as `order-` of `order-$9fKq`, may occur in ordinary data, which masking would corrupt. */
const MIN_TRUNCATED_LENGTH = 12;
const URL_PASSWORD = /(?<=:)[^:@]+(?=@)/g;

type Variables = Record<string, string>;

/** One reading of a file. Loaders disagree about some lines, so a file may have several. */
export interface EnvFile {
  /** It is relative to the directory of the command. */
  readonly path: string;
  readonly variables: Variables;
}

/**
 * Looks at the paths that the command names, as in `cd api` or `--env-file=../test.env`, and in every directory from its own
 * up to the root of the repository, because npm runs a script in the root of its package. It also looks for `.env` one level
 * down, where Django has its settings.
 */
export function readEnvFiles(command: string, directory: string): EnvFile[] {
  const named = command.split(/[\s=;&|()'"]+/).map((word) => resolve(directory, word));
  const below = listFiles(resolve(directory)).map((path) => join(path, '.env'));
  const paths = [...listAncestors(resolve(directory)), ...named].flatMap(listFiles).concat(below);
  return [...new Set(paths)]
    .filter((path) => ENV_FILE.test(basename(path)))
    .flatMap((path) =>
      parseEnvFile(readText(path)).map((variables) => ({
        path: relative(directory, path),
        variables,
      })),
    );
}

/**
 * Returns the variables as loaders such as dotenv-expand and Next.js may expand them. The loaders disagree about which
 * file defines a name, and about whether a default precedes that definition, so a variable may have several values.
 */
export function listExpansions(files: readonly EnvFile[], env: NodeJS.ProcessEnv): Variables[] {
  const merge = (group: readonly EnvFile[]): Variables =>
    Object.fromEntries(group.toReversed().flatMap(({ variables }) => Object.entries(variables)));
  const scopes = [...Map.groupBy(files, ({ path }) => path).values()].map(merge);
  const all = merge(files);
  const entries = files.flatMap(({ variables }) => Object.entries(variables));
  return entries
    .filter(([, value]) => value.includes('$'))
    .flatMap(([name, value]) =>
      scopes.flatMap((scope) => [
        { [name]: expand(value, (each) => env[each] ?? scope[each] ?? all[each]) },
        { [name]: expand(value, (each, fallback) => env[each] || fallback || all[each]) },
      ]),
    );
}

function expand(
  value: string,
  lookUp: (name: string, fallback: string) => string | undefined,
): string {
  let text = value;
  for (let depth = 0; depth < MAX_DEPTH && text.length <= MAX_EXPANDED_LENGTH; depth++)
    text = text.replaceAll(REFERENCE, (_, bare?: string, name = bare, sign = '', word = '') => {
      if (sign === '+') return lookUp(name, '') ? word : '';
      return sign === '-' ? lookUp(name, word) || word : (lookUp(name, '') ?? UNDEFINED);
    });
  return dropIfTruncated(
    text.replaceAll(String.raw`\$`, '$').replaceAll(URL_PASSWORD, dropIfTruncated),
  );
}

function dropIfTruncated(text: string): string {
  const remainder = text.replaceAll(UNDEFINED, '');
  return remainder === text || remainder.length >= MIN_TRUNCATED_LENGTH ? remainder : '';
}

function listAncestors(directory: string): string[] {
  const parent = dirname(directory);
  const isRoot = parent === directory || existsSync(join(directory, '.git'));
  return isRoot ? [directory] : [directory, ...listAncestors(parent)];
}

function listFiles(path: string): string[] {
  try {
    return readdirSync(path).map((name) => join(path, name));
  } catch {
    return [path];
  }
}

function parseEnvFile(text: string): Variables[] {
  const parsed = parseEnv(text) as Variables;
  const others = [...text.matchAll(DEFINITION)].flatMap((match): Variables[] => {
    const [, name = '', double, single, bare = ''] = match;
    const value = double ?? single ?? bare;
    return value === parsed[name] ? [] : [{ [name]: value }];
  });
  return text === '' ? [] : [parsed, ...others];
}

function readText(path: string): string {
  try {
    const stats = statSync(path);
    // A password manager may provide the file as a named pipe, which would block.
    if (!stats.isFile() || stats.size > MAX_FILE_BYTES) return '';
    // Trimming removes a byte order mark, which would become part of the first name.
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}
