/** The version of hermes, and its commit if it runs from a checkout. */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface BuildInfo {
  readonly version: string;
  /** The full commit hash, or an empty string outside a Git checkout. */
  readonly commit: string;
}

let cached: Promise<BuildInfo> | undefined;

/** The files are read only once, because a hunt prepares dozens of simulated runs per second. */
export function buildInfo(): Promise<BuildInfo> {
  return (cached ??= readBuildInfo());
}

async function readBuildInfo(): Promise<BuildInfo> {
  const root = await packageRoot();
  const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as {
    version: string;
  };
  return { version, commit: await headCommit(join(root, '.git')) };
}

/** Returns the package's directory, whether running from source or from `dist`. */
export async function packageRoot(dir = dirname(fileURLToPath(import.meta.url))): Promise<string> {
  const manifest = await readFile(join(dir, 'package.json'), 'utf8').catch(() => undefined);
  return manifest === undefined && dirname(dir) !== dir ? packageRoot(dirname(dir)) : dir;
}

async function headCommit(git: string): Promise<string> {
  const read = (file: string): Promise<string> => readFile(join(git, file), 'utf8').catch(() => '');
  const head = (await read('HEAD')).trim();
  const ref = /^ref: (.+)$/.exec(head)?.[1];
  if (ref === undefined) return head;
  const looseRef = (await read(ref)).trim();
  if (looseRef !== '') return looseRef;
  const packedRef = (await read('packed-refs'))
    .split('\n')
    .find((line) => line.endsWith(` ${ref}`));
  return packedRef?.split(' ')[0] ?? '';
}
