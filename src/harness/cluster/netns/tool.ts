/** Runs the system's own network programs. Errors say which command failed, and what it printed. */
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type RunOptions, runProgram } from '../run-program.ts';

/** Where network programs lie; an ordinary user's PATH on Debian has no `sbin`. */
const SBIN = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

/** The environment's PATH with the `sbin` folders behind it. */
export function toolPath(): string {
  const path = (process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin').split(delimiter);
  return [...path, ...SBIN.filter((folder) => !path.includes(folder))].join(delimiter);
}

/** Full path of a program; undefined: there is none of that name. `first`: folders that come before those of PATH. */
export function findTool(name: string, first: readonly string[] = []): string | undefined {
  const folders = [...first, ...toolPath().split(delimiter)];
  return folders.map((folder) => join(folder, name)).find(isTool);
}

/** True: it can be run, or is a library that programs can load. */
export function isTool(file: string): boolean {
  try {
    accessSync(file, file.endsWith('.so') ? constants.R_OK : constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

/** A command that failed: which one, how, and what it printed on stderr. */
export class ToolFailed extends Error {
  override name = 'ToolFailed';
  constructor(command: readonly string[], how: string, stderr: string) {
    const said = stderr.trim().split('\n').slice(-3).join('; ');
    super(`${command.join(' ')}: ${how}${said === '' ? '' : `: ${said}`}`);
  }
}

/** `timeoutMs`: 10 s if absent. */
export type ToolOptions = Pick<RunOptions, 'input' | 'timeoutMs' | 'descriptors'>;

/** Runs a program and returns its stdout. Throws `ToolFailed` on any end but exit 0. */
export async function tool(command: readonly string[], options: ToolOptions = {}): Promise<string> {
  const env = { ...process.env, PATH: toolPath(), LC_ALL: 'C' };
  const timeoutMs = options.timeoutMs ?? 10_000;
  const ended = await runProgram(command, { ...options, timeoutMs, env });
  const { stdout, stderr, code, signal, error } = ended;
  if (code === 0) return stdout;
  const how = signal === null ? `exit ${code}` : `ended by ${signal}`;
  throw new ToolFailed(command, error?.message ?? how, stderr);
}
