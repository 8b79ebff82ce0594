/** Runs a shell command on a host and waits for it to finish. */
import { UserError } from '../../base/user-error.ts';
import { type RunOptions, runProgram } from '../run-program.ts';
import { sshCommand } from './ssh-command.ts';
import { toSshError } from './ssh-errors.ts';

/** Returns the command's stdout. Throws a `UserError` if ssh or the command fails. There is no timeout by default. */
export async function runSsh(
  host: string,
  command: string,
  options: Pick<RunOptions, 'input' | 'timeoutMs'> = {},
): Promise<string> {
  const result = await runProgram(sshCommand(host, command), options);
  if (result.succeeded) return result.stdout;
  throw result.missing ? missingSshError() : toSshError(host, result.stderr, result.status);
}

export function missingSshError(): UserError {
  return new UserError(
    'ssh is not installed.',
    'Install the OpenSSH client (on Debian: apt-get install openssh-client).',
  );
}
