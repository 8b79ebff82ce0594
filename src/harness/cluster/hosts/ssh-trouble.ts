/** Translates the error messages of ssh into a one-sentence error and a suggested fix. */
import { UserError } from '../../../base/user-error.ts';

type Words = readonly [message: string, mend: string];

/** The first matching pattern wins. */
const TROUBLES: readonly (readonly [RegExp, (host: string, said: RegExpExecArray) => Words])[] = [
  [
    /Could not resolve hostname (\S+?):? /,
    (host) => [
      `unknown host ${host}: it is not in the SSH configuration and does not resolve.`,
      `"ssh ${host}" must work. You can give its address in a "Host ${host}" entry in ~/.ssh/config.`,
    ],
  ],
  [
    /HOST IDENTIFICATION HAS CHANGED/,
    (host, { input }) => [
      `the host key of ${host} has changed: it was reinstalled, or the connection is being intercepted.`,
      `If the change is expected, run ${/ssh-keygen .*-R .*/.exec(input)?.[0] ?? `ssh-keygen -R ${host}`}, then log in once manually: ssh ${host}`,
    ],
  ],
  [
    /Host key verification failed/,
    (host) => [
      `the host key of ${host} has not been accepted yet.`,
      `Log in once manually and verify the key: ssh ${host}`,
    ],
  ],
  [
    /Permission denied \((.*)\)/,
    (host, [, ways]) => [
      `${host} does not allow a non-interactive login (it accepts: ${ways}).`,
      `"ssh ${host} true" must work without a prompt. Unlock your key with ssh-add, or install it with ssh-copy-id ${host}.`,
    ],
  ],
  [
    /(Connection timed out|Connection refused|No route to host|Network is unreachable|Operation timed out|Connection (?:closed|reset) by)/,
    (host, [, how]) => [
      `${host} is unreachable: ${how?.replace(/ by$/, '').toLowerCase()}.`,
      `Check that it is up and running sshd: ssh ${host} true`,
    ],
  ],
];

/** Converts a failure of ssh to a `UserError`. The signal or exit code in `how` is reported if stderr is empty. */
export function sshTrouble(host: string, said: string, how: string): UserError {
  for (const [pattern, words] of TROUBLES) {
    const found = pattern.exec(said);
    if (found !== null) return new UserError(...words(host, found));
  }
  const last = said.trim().split('\n').at(-1)?.trim();
  return new UserError(
    `the connection to ${host} failed: ${last === undefined || last === '' ? how : last}.`,
    `Try: ssh ${host} true`,
  );
}
