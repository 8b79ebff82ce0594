/** Tests the translation of error messages from OpenSSH 9.2. */
import { expect, test } from 'vitest';
import { toSshError } from './ssh-errors.ts';

const CHANGED = `@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @
@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
Offending ED25519 key in /home/me/.ssh/known_hosts:1
  remove with:
  ssh-keygen -f "/home/me/.ssh/known_hosts" -R "10.0.0.1"
Host key for 10.0.0.1 has changed and you have requested strict checking.
Host key verification failed.`;

test.each([
  [
    'ssh: Could not resolve hostname m1: Name or service not known',
    /unknown host m1/,
    /Host m1.*ssh\/config/,
  ],
  [
    CHANGED,
    /host key of m1 has changed/,
    /ssh-keygen -f "\/home\/me\/.ssh\/known_hosts" -R "10.0.0.1", then/,
  ],
  ['Host key verification failed.', /has not been accepted/, /manually.*: ssh m1/],
  [
    'me@m1: Permission denied (publickey,password).',
    /non-interactive login.*publickey,/,
    /ssh-add/,
  ],
  [
    'ssh: connect to host m1 port 22: Connection refused',
    /is unreachable: connection refused/,
    /sshd/,
  ],
  ['ssh: connect to host m1 port 22: Connection timed out', /connection timed out/, /sshd/],
  ['kex_exchange_identification: Connection closed by remote host', /connection closed/, /sshd/],
  ['line 0: Bad configuration option: x', /failed: line 0: Bad conf/, /ssh m1 true/],
  ['', /failed: exit 255/, /ssh m1 true/],
])('%s', (output, message, fix) => {
  const { message: reported, hint } = toSshError('m1', output, 'exit 255');
  expect(reported).toMatch(message);
  expect(hint).toMatch(fix);
});
