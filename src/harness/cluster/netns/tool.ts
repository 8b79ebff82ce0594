/** Runs system tools such as `ip` and `iptables`. Errors include the command and its stderr. */
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type RunOptions, runProgram } from '../run-program.ts';

/** Network tools live in these directories, which are not in an ordinary user's PATH on Debian. */
const SBIN = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

/** Returns PATH with the `sbin` directories appended. */
export function toolPath(): string {
  const path = (process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin').split(delimiter);
  return [...path, ...SBIN.filter((folder) => !path.includes(folder))].join(delimiter);
}

/** Returns the full path of a program, if it exists. The directories in `first` are searched before PATH. */
export function findTool(name: string, first: readonly string[] = []): string | undefined {
  const folders = [...first, ...toolPath().split(delimiter)];
  return folders.map((folder) => join(folder, name)).find(isTool);
}

/** Returns whether the file is an executable or a readable shared library. */
export function isTool(file: string): boolean {
  try {
    accessSync(file, file.endsWith('.so') ? constants.R_OK : constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

/** Thrown when a command fails. The message includes the command, its exit status and its stderr. */
export class ToolFailed extends Error {
  override name = 'ToolError';
  constructor(command: readonly string[], how: string, stderr: string) {
    const said = stderr.trim().split('\n').slice(-3).join('; ');
    super(`${command.join(' ')}: ${how}${said === '' ? '' : `: ${said}`}`);
  }
}

/** The options of `runTool`. The default timeout is 10 s. */
export type ToolOptions = Pick<RunOptions, 'input' | 'timeoutMs' | 'descriptors'>;

/** Runs a command and returns its stdout. Throws `ToolError` unless it exits with 0. */
export async function tool(command: readonly string[], options: ToolOptions = {}): Promise<string> {
  const env = { ...process.env, PATH: toolPath(), LC_ALL: 'C' };
  const timeoutMs = options.timeoutMs ?? 10_000;
  const ended = await runProgram(command, { ...options, timeoutMs, env });
  const { stdout, stderr, code, signal, error } = ended;
  if (code === 0) return stdout;
  const how = signal === null ? `exit ${code}` : `killed by ${signal}`;
  throw new ToolFailed(command, error?.message ?? how, stderr);
}
