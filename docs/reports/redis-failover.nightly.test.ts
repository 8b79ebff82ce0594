import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { findProgram } from '../../src/harness/target/find-program.ts';
import redis from '../../targets/redis.ts';

const isInstalled = redis.needs?.every((need) => findProgram(need) !== undefined);

test.runIf(isInstalled)('a failover loses a write that the old primary acknowledged', async () => {
  const script = fileURLToPath(new URL('redis-failover.sh', import.meta.url));
  const { stdout } = await promisify(execFile)('sh', [script]);
  expect(stdout).toContain('SET b 1 with OK');
  expect(stdout.match(/has a = "1" and b = \(nil\)/g)).toHaveLength(2);
});
