/** Runs the `hermes` command in a temporary directory for the tests of the examples. */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const LAUNCHER = fileURLToPath(new URL('../bin/dev.js', import.meta.url));

/** The part of the `--json` output that these tests use. */
export interface Document {
  readonly valid: boolean | 'unknown';
  readonly ops: number;
  readonly why?: string;
  readonly anomalies: readonly {
    readonly type: string;
    readonly why: string;
    readonly key?: number;
  }[];
  readonly properties?: readonly { readonly name: string; readonly valid: boolean | 'unknown' }[];
  readonly faults?: readonly {
    readonly shape: string;
    readonly bitten: boolean;
    readonly counters: Readonly<Record<string, number>>;
  }[];
}

export interface CommandResult {
  readonly code: number | null;
  readonly document: Document;
}

/** Runs `hermes … --json` with the process runtime and removes its files afterwards. */
export async function hermes(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  const dir = await mkdtemp(join(tmpdir(), 'hermes-example-'));
  const isolation = { HERMES_STATE: join(dir, 's'), HERMES_RUNTIME: 'process' };
  const child = spawn(process.execPath, [LAUNCHER, ...args, '--json'], {
    cwd: dir,
    env: { ...process.env, ...isolation, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let stdout = '';
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  try {
    const code = await new Promise<number | null>((resolve) => child.on('close', resolve));
    return { code, document: JSON.parse(stdout) as Document };
  } finally {
    await rm(dir, { recursive: true });
  }
}

/** Resolves the path of a file in an example. */
export function examplePath(file: string, from: string): string {
  return fileURLToPath(new URL(file, from));
}
