/** Starts hermes as a separate process. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The build starts faster than the sources, but coverage is measured on the sources. */
const LAUNCHER = process.env['NODE_V8_COVERAGE'] === undefined ? 'bin/run.js' : 'bin/dev.js';

/** `env` adds to this process's environment. */
export function start(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>> = {},
  script = LAUNCHER,
): { readonly child: ChildProcessWithoutNullStreams; readonly ended: Promise<Ended> } {
  const options = { cwd: root, env: { ...process.env, ...env } };
  const child = spawn(process.execPath, [script, ...argv], options);
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = new Promise<Ended>((resolve) => {
    child.on('close', (code) => resolve({ code, stdout, stderr }));
  });
  return { child, ended };
}

/** Runs a test file verbosely with a fixed seed, and stores the run beside the file. */
export function fuzzTestFile(file: string): Promise<Ended> {
  return start(['fuzz', file, '-v', '--seed', '1', '--store', dirname(file)]).ended;
}

/** Sends one SIGINT as soon as the progress of a search shows its result. With `--json`, a hunt needs `--verbose` for that. */
export function interruptAt(
  { child, ended }: ReturnType<typeof start>,
  ...patterns: readonly RegExp[]
): Promise<Ended> {
  let progress = '';
  child.stderr.on('data', (text: string) => {
    progress += text;
    if (!child.killed && patterns.every((pattern) => pattern.test(progress))) child.kill('SIGINT');
  });
  return ended;
}
