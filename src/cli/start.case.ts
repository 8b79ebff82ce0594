/** Starts hermes as a separate process. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const root = fileURLToPath(new URL('../..', import.meta.url));

/** `env` adds to this process's environment. Pass `bin/run.js` as `script` to run the build. */
export function start(
  argv: readonly string[],
  env: Readonly<Record<string, string>> = {},
  script = 'bin/dev.js',
): { readonly child: ChildProcessWithoutNullStreams; readonly ended: Promise<Ended> } {
  const options = { cwd: root, env: { ...process.env, ...env } };
  const child = spawn(process.execPath, [script, ...argv], options);
  let [stdout, stderr] = ['', ''];
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const ended = new Promise<Ended>((resolve) => {
    child.on('close', (code) => resolve({ code, stdout, stderr }));
  });
  return { child, ended };
}
