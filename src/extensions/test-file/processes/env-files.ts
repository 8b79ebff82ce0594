/** Reads the environment files that an application may load by itself, so that their secrets can be masked. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parseEnv } from 'node:util';

const ENV_FILE = /^\.env|\.env$/;
/** Node ends an unquoted value at any `#`, but shells and python-dotenv do not. Django's keys often contain one. */
const VALUE_WITH_HASH = /^(?:export )?(\w+) ?= ?([^\s"'#]+#\S*)/gm;

type Variables = Record<string, string | undefined>;

/** Looks in the command's directory, and at the paths that it names, as in `cd api` or `--env-file=../test.env`. */
export function readEnvFiles(command: string, directory: string): Variables[] {
  const words = new Set(['', ...command.split(/[\s=;&|()'"]+/)]);
  return Array.from(words, (word) => resolve(directory, word))
    .flatMap(listFiles)
    .filter((path) => ENV_FILE.test(basename(path)))
    .flatMap(readEnvFile);
}

function listFiles(path: string): string[] {
  try {
    return readdirSync(path).map((name) => join(path, name));
  } catch {
    return [path];
  }
}

function readEnvFile(path: string): Variables[] {
  try {
    // A password manager may provide the file as a named pipe, which would block.
    const text = statSync(path).isFile() ? readFileSync(path, 'utf8') : '';
    const whole = Array.from(text.matchAll(VALUE_WITH_HASH), ([, name = '', value]) => ({
      [name]: value,
    }));
    return [parseEnv(text) as Variables, ...whole];
  } catch {
    return [];
  }
}
