import { expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { toEngineError } from './engine-errors.ts';

const explain = (stderr: string): UserError => toEngineError('do it', stderr, new Error('exit 1'));

test.each([
  [
    'Cannot connect to the Docker daemon at unix:///x. Is the docker daemon running?',
    /Docker engine is not responding/,
  ],
  [
    'permission denied while trying to connect to the Docker daemon socket at unix:///var/run/docker.sock',
    /no permission/,
  ],
  ['Got permission denied while trying to connect to the Docker daemon', /no permission/],
  [
    'error during connect: Get "http://far:2375/": dial tcp: lookup far: no such host',
    /Docker engine is not responding/,
  ],
  [
    'Failed to initialize: unable to resolve docker endpoint: context "x": context not found',
    /Docker engine does not exist/,
  ],
  ['Error response from daemon: write /x: no space left on device', /disk/],
  [
    'Error response from daemon: could not find an available, non-overlapping IPv4 address pool',
    /addresses left/,
  ],
  [
    'Error response from daemon: Range of CPUs is from 0.01 to 2.00, as there are only 2 CPUs available.',
    /limits/,
  ],
])('%s', (stderr, reason) => {
  const { message, hint } = explain(stderr);
  expect(message).toMatch(reason);
  expect(message).toMatch(/^docker could not do it: .*\.$/);
  // The hint ends with Docker's own message in parentheses.
  expect(hint).toMatch(/\w+.*\(.*\)$/s);
});

test.each([
  '',
  "\nSee 'docker run --help'.",
  '\nError: failed to start containers: n1',
  "\n\nUsage:  docker run [OPTIONS] IMAGE\n\nRun 'docker run --help' for more information\n",
])('reports the cause of an unrecognized error without the footer %j', (footer) => {
  const { message } = explain(`Error response from daemon: the moon is full${footer}`);
  expect(message).toBe('docker could not do it: the moon is full');
});

test('falls back on the error itself if Docker printed nothing', () => {
  expect(explain('').message).toBe('docker could not do it: exit 1');
  const own = new UserError('mine');
  expect(toEngineError('do it', 'x', own)).toBe(own);
});

test("blames Docker's snap only if Node cannot be executed", () => {
  expect(explain('exec /usr/local/bin/node: operation not permitted').message).toContain('snap');
  expect(explain('exec /usr/bin/caddy: operation not permitted').message).not.toContain('snap');
});
