/** Reads the environment files that an application may load by itself. Their values are never passed to a process. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { parseEnv } from 'node:util';

const ENV_FILE = /^\.env|\.env$/;
/** Node ends an unquoted value at any `#`, but shells and python-dotenv do not. Django's keys often contain one. */
const VALUE_WITH_HASH = /^(?:export )?(\w+) ?= ?([^\s"'#]+#\S*)/gm;

type Variables = Record<string, string>;

/** One reading of a file. Loaders disagree about some lines, so a file may have several. */
export interface EnvFile {
  /** It is relative to the directory of the command. */
  readonly path: string;
  readonly variables: Variables;
}

/**
 * Looks at the paths that the command names, as in `cd api` or `--env-file=../test.env`, and in every directory from its own
 * up to the root of the repository, because npm runs a script in the root of its package.
 */
export function readEnvFiles(command: string, directory: string): EnvFile[] {
  const named = command.split(/[\s=;&|()'"]+/).map((word) => resolve(directory, word));
  const paths = [...listAncestors(resolve(directory)), ...named].flatMap(listFiles);
  return [...new Set(paths)]
    .filter((path) => ENV_FILE.test(basename(path)))
    .flatMap((path) =>
      parseEnvFile(readText(path)).map((variables) => ({
        path: relative(directory, path),
        variables,
      })),
    );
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
  const whole = Array.from(text.matchAll(VALUE_WITH_HASH), ([, name = '', value = '']) => ({
    [name]: value,
  }));
  return text === '' ? [] : [parseEnv(text) as Variables, ...whole];
}

function readText(path: string): string {
  try {
    // A password manager may provide the file as a named pipe, which would block.
    return statSync(path).isFile() ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}
