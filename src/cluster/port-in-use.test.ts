import { expect, test } from 'vitest';
import { reportsPortInUse } from './port-in-use.ts';

test.each([
  ['Node', 'Error: listen EADDRINUSE 127.0.0.1:7101'],
  [
    'Redis',
    'Could not create server TCP listening socket 127.0.0.1:7101: bind: Address already in use',
  ],
  ['etcd', 'listen tcp 127.0.0.1:7101: bind: address already in use'],
  ['the built-in replica', 'cannot listen for clients: port 7101 on 127.0.0.1 is already in use'],
])('recognizes the message of %s', (_, line) => {
  expect(reportsPortInUse(line)).toBe(true);
});

test('ignores other resources that are in use', () => {
  expect(reportsPortInUse('the data directory is already in use')).toBe(false);
});
