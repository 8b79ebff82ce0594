import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { startCounters } from '../../src/kv/replicated/counter.case.ts';

test('the exactly-once example draws consecutive tickets while a replica is down, and exits', async () => {
  await using cluster = await startCounters('raft');
  await cluster.kill(0);
  const example = fileURLToPath(new URL('../../examples/tickets/client.ts', import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [example, ...cluster.addresses]);
  expect(stdout).toBe('ticket 1\nticket 2\nticket 3\n');
});
