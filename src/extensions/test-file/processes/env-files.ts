/** Reads the environment files that an application may load by itself. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { parseEnv } from 'node:util';

const ENV_FILE = /^\.env|\.env$/;
/** Node ends an unquoted value at any `#`, but shells and python-dotenv do not. Django's keys often contain one. */
const VALUE_WITH_HASH = /^(?:export )?(\w+) ?= ?([^\s"'#]+#\S*)/gm;
const SOURCE_FILE =
  /^(?:(?:package|composer)\.json|Gemfile|pom\.xml)$|\.(?:[cm]?[jt]s|py|rb|ru|php|go|sh|gradle)$/;
const SETTINGS_FILE = /\.(?:json|ya?ml|toml|ini|properties)$/;
/** Dependencies, tests and tools may load `.env` although the application does not. */
const UNRELATED =
  /^(?:\.(?!env)|(?:node_modules|vendor|venv|site-packages|__\w+__|tests?|spec|e2e|migrations|histories)$|(?:seeds?|migrate|conftest)\b)|[._-](?:hermes|test|spec|lock)\.|^(?:prisma|drizzle|jest|vitest|playwright)\.config\./;
const MAX_DEPTH = 4;
const MAX_FILES = 2000;
/** The libraries, options and frameworks that load `.env`, or the file's own name. Prisma stopped doing so in version 7. */
const LOADER =
  /(?<!")dotenv|"dotenv(?![\w-]*":)|loadEnvFile|read_env|decouple\b|[\s'"=/]\.env(?![\w.-])|"(?:next|nuxt|@nestjs\/config|@adonisjs\/core|laravel\/framework)":|"@prisma\/client": *"\D?[2-6]\.|^(?:exec )?(?:bun|foreman|honcho|pipenv|flask) /i;
/** The other scripts of a package, such as its migrations, say nothing about the application. */
const TOOL_SCRIPT = /"(?:test|db|migrat|seed)[^"]*": *"(?:[^"\\]|\\.)*"/g;
const URL_LITERAL = /\b[a-z][\w+]{1,24}:\/\/[^\s'"`]+/g;
const COMMENT = /^\s*(?:#|\/\/|\/?\*).*/gm;

type Variables = Record<string, string>;

export interface EnvFile {
  readonly path: string;
  readonly variables: Variables;
}

export interface Project {
  /** All definitions in its environment files, including those in `.env`. */
  readonly files: readonly EnvFile[];
  /** The URLs in its command, its sources and its settings. */
  readonly urls: readonly { readonly path: string; readonly url: string }[];
  readonly loadsDotenv: boolean;
}

export function readEnvFiles(command: string, directory: string): Variables[] {
  return listEnvFiles(command, directory).map(readText).flatMap(parseEnvFile);
}

/** Reads `.env` in the directory in which the command runs. */
export function readDotenv(command: string, directory: string): Variables {
  return parseEnv(readText(join(findWorkingDirectory(command, directory), '.env'))) as Variables;
}

/** Searches the command and the top levels of its directory for a loader of `.env`, and for other definitions of addresses. */
export function inspectProject(command: string, directory: string): Project {
  const root = findWorkingDirectory(command, directory);
  const nearby = listProjectFiles(root);
  const read = (pattern: RegExp): { path: string; code: string }[] =>
    nearby
      .filter((path) => pattern.test(basename(path)))
      .map((path) => ({
        path: relative(root, path),
        code: readText(path).replaceAll(COMMENT, ''),
      }));
  const sources = [{ path: 'the command', code: command }, ...read(SOURCE_FILE)];
  const text = sources.map(({ code }) => code).join('\n');
  const urls = [...sources, ...read(SETTINGS_FILE)].flatMap(({ path, code }) =>
    Array.from(code.matchAll(URL_LITERAL), ([url]) => ({ path, url })),
  );
  const named = text.split(/[^\w./-]+/).filter(isEnvFile);
  const paths = new Set([
    ...listEnvFiles(command, directory),
    ...[...listFiles(root).flatMap(listFiles), ...nearby].filter(isEnvFile),
    ...named.map((path) => resolve(root, path)),
  ]);
  const files = [...paths].flatMap((path) => {
    const content = readText(path);
    // Loaders differ in whether the first or the last definition of a variable counts.
    const readings = [content, content.split('\n').toReversed().join('\n')].flatMap(parseEnvFile);
    return readings.map((variables) => ({ path: relative(root, path), variables }));
  });
  return { files, urls, loadsDotenv: LOADER.test(text.replaceAll(TOOL_SCRIPT, '')) };
}

/** The search is breadth-first, so that the limit omits only the deepest files. */
function listProjectFiles(root: string): string[] {
  const found = new Set([root]);
  for (let depth = 0; depth < MAX_DEPTH && found.size < MAX_FILES; depth++)
    for (const path of [...found].flatMap(listFiles))
      if (isEnvFile(path) || (found.size < MAX_FILES && !UNRELATED.test(basename(path))))
        found.add(path);
  return [...found];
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
