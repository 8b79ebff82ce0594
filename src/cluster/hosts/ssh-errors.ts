/** Translates the error messages of ssh into a one-sentence error and a suggested fix. */
import { UserError } from '../../base/user-error.ts';

type Diagnosis = readonly [message: string, fix: string];

/** The known error messages of ssh, in order of precedence: the first matching pattern is used. */
const KNOWN_ERRORS: readonly (readonly [
  RegExp,
  (host: string, stderr: RegExpExecArray) => Diagnosis,
])[] = [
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
    (host, [, methods]) => [
      `${host} does not allow a non-interactive login (it accepts: ${methods}).`,
      `"ssh ${host} true" must work without a prompt. Unlock your key with ssh-add, or install it with ssh-copy-id ${host}.`,
    ],
  ],
  [
    /(Connection timed out|Connection refused|No route to host|Network is unreachable|Operation timed out|Connection (?:closed|reset) by)/,
    (host, [, status]) => [
      `${host} is unreachable: ${status?.replace(/ by$/, '').toLowerCase()}.`,
      `Check that it is up and running sshd: ssh ${host} true`,
    ],
  ],
];

/** Converts a failure of ssh to a `UserError`. The signal or exit code in `status` is reported if stderr is empty. */
export function toSshError(host: string, stderr: string, status: string): UserError {
  for (const [pattern, diagnose] of KNOWN_ERRORS) {
    const match = pattern.exec(stderr);
    if (match !== null) return new UserError(...diagnose(host, match));
  }
  const last = stderr.trim().split('\n').at(-1)?.trim();
  return new UserError(
    `the connection to ${host} failed: ${last === undefined || last === '' ? status : last}.`,
    `Try: ssh ${host} true`,
  );
}
