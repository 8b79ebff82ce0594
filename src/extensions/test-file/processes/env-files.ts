/** Reads the environment files that an application may load by itself. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { parseEnv } from 'node:util';

const ENV_FILE = /^\.env|\.env$/;
/** Node ends an unquoted value at any `#`, but shells and python-dotenv do not. Django's keys often contain one. */
const VALUE_WITH_HASH = /^(?:export )?(\w+) ?= ?([^\s"'#]+#\S*)/gm;
const SOURCE_FILE =
  /^(?:(?:package|composer)\.json|Gemfile|Pipfile|go\.mod|pom\.xml|requirements.*)$|(?<!\.hermes)\.(?:[cm]?[jt]s|py|rb|ru|php|go|sh|toml|gradle)$/;
const MAX_SOURCE_FILES = 500;
/** The libraries, options and frameworks that load `.env`, or the file's own name. */
const LOADER =
  /dotenv|loadEnvFile|read_env|decouple\b|[\s'"=/]\.env(?![\w.-])|"(?:next|nuxt|@prisma\/client|@nestjs\/config|@adonisjs\/core|laravel\/framework)":|^(?:exec )?(?:bun|foreman|honcho|pipenv) /i;
const COMMENT = /^\s*(?:#|\/\/|\/?\*).*/gm;

type Variables = Record<string, string>;

export interface EnvFile {
  readonly path: string;
  readonly variables: Variables;
}

export function readEnvFiles(command: string, directory: string): Variables[] {
  return listEnvFiles(command, directory).map(readText).flatMap(parseEnvFile);
}

/** Reads `.env` in the directory in which the command runs. */
export function readDotenv(command: string, directory: string): Variables {
  return parseEnv(readText(join(findWorkingDirectory(command, directory), '.env'))) as Variables;
}

/** Searches the command and the top two levels of its directory for a loader of `.env`, and for other environment files. */
export function inspectProject(
  command: string,
  directory: string,
): { files: EnvFile[]; loadsDotenv: boolean } {
  const root = findWorkingDirectory(command, directory);
  const nearby = listFiles(root).flatMap(listFiles);
  const sources = nearby.filter((path) => SOURCE_FILE.test(basename(path)));
  const text = [command, ...sources.slice(0, MAX_SOURCE_FILES).map(readText)]
    .join('\n')
    .replaceAll(COMMENT, '');
  const named = text.split(/[^\w./-]+/).filter(isEnvFile);
  const paths = new Set([
    ...listEnvFiles(command, directory),
    ...nearby.filter(isEnvFile),
    ...named.map((path) => resolve(root, path)),
  ]);
  const files = [...paths].flatMap((path) => {
    const content = readText(path);
    // Loaders differ in whether the first or the last definition of a variable counts.
    const readings = [content, content.split('\n').toReversed().join('\n')].flatMap(parseEnvFile);
    return readings.map((variables) => ({ path: relative(root, path), variables }));
  });
  return { files, loadsDotenv: LOADER.test(text) };
}

function findWorkingDirectory(command: string, directory: string): string {
  return resolve(directory, /(?:^|[\s(;])cd +['"]?([^\s;&'"]+)/.exec(command)?.[1] ?? '');
}

/** Looks in the command's directory, and at the paths that it names, as in `cd api` or `--env-file=../test.env`. */
function listEnvFiles(command: string, directory: string): string[] {
  const words = new Set(['', ...command.split(/[\s=;&|()'"]+/)]);
  return Array.from(words, (word) => resolve(directory, word))
    .flatMap(listFiles)
    .filter(isEnvFile);
}

function isEnvFile(path: string): boolean {
  return ENV_FILE.test(basename(path));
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
