/** Runs one shell line on a host, and waits for its end. */
import { UserError } from '../../../base/user-error.ts';
import { type RunOptions, runProgram } from '../run-program.ts';
import { sshCommand } from './ssh-command.ts';
import { sshTrouble } from './ssh-trouble.ts';

/** Returns the line's output. Throws a `UserError` if ssh or the line failed. `timeoutMs` absent: no limit. */
export async function runSsh(
  host: string,
  line: string,
  options: Pick<RunOptions, 'input' | 'timeoutMs'> = {},
): Promise<string> {
  const { stdout, stderr, code, signal, error } = await runProgram(sshCommand(host, line), options);
  if (code === 0) return stdout;
  if (error !== undefined) throw noSsh();
  const { timeoutMs } = options;
  const late = signal === 'SIGKILL' && timeoutMs !== undefined;
  const how = late ? `no answer within ${timeoutMs / 1000} s` : (signal ?? `exit ${code}`);
  throw sshTrouble(host, stderr, how);
}

export function noSsh(): UserError {
  return new UserError(
    'this machine has no ssh.',
    "Install OpenSSH's client, on Debian by: apt-get install openssh-client",
  );
}
