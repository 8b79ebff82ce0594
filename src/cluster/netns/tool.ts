/**
 * Runs system tools such as `ip` and `iptables`. This module is shipped to containers and remote hosts, which have no
 * packages, so it uses `child_process` rather than execa.
 */
import { spawn } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Network tools live in these directories, which are not in an ordinary user's PATH on Debian. */
const SBIN = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

/** Returns PATH with the `sbin` directories appended. */
export function toolPath(): string {
  const path = (process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin').split(delimiter);
  return [...path, ...SBIN.filter((directory) => !path.includes(directory))].join(delimiter);
}

/** Returns the full path of a program, if it exists. The directories in `first` are searched before PATH. */
export function findTool(name: string, first: readonly string[] = []): string | undefined {
  const directories = [...first, ...toolPath().split(delimiter)];
  return directories.map((directory) => join(directory, name)).find(isTool);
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
export class ToolError extends Error {
  override name = 'ToolError';
  constructor(command: readonly string[], status: string, stderr: string) {
    const tail = stderr.trim().split('\n').slice(-3).join('; ');
    super(`${command.join(' ')}: ${status}${tail === '' ? '' : `: ${tail}`}`);
  }
}

/** Returns the environment for system tools. The C locale keeps their messages parseable. */
export function toolEnv(): NodeJS.ProcessEnv {
  return { ...process.env, PATH: toolPath(), LC_ALL: 'C' };
}

export interface ToolOptions {
  /** The text for stdin, which is closed afterwards. */
  readonly input?: string;
  /** The time after which the tool is killed. The default is 10 s. */
  readonly timeoutMs?: number;
  /** Open file descriptors that the tool inherits as 3, 4 and so on. */
  readonly descriptors?: readonly number[];
}

/** Runs a command and returns its stdout. Throws `ToolError` unless it exits with 0. */
export function runTool(
  command: readonly string[],
  { input = '', timeoutMs = 10_000, descriptors = [] }: ToolOptions = {},
): Promise<string> {
  const [program = '', ...args] = command;
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      stdio: ['pipe', 'pipe', 'pipe', ...descriptors],
      env: toolEnv(),
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
    });
    let stdout = '';
    let stderr = '';
    const fail = (status: string): void => reject(new ToolError(command, status, stderr));
    child.stdout?.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.on('error', (error) => fail(error.message));
    child.on('close', (code, signal) => {
      if (code === 0) resolve(stdout);
      else fail(signal === null ? `exit ${code}` : `killed by ${signal}`);
    });
    // A write error is ignored, because a tool that exits without reading its input reports why through its exit code.
    child.stdin?.on('error', () => {}).end(input);
  });
}
