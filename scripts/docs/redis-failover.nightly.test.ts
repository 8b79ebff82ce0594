import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import redis from '../../targets/redis.ts';
import { docPath } from './paths.ts';

const isInstalled = redis.needs?.every((need) => findProgram(need) !== undefined);

test.runIf(isInstalled)('a failover loses a write that the old primary acknowledged', async () => {
  const script = docPath('reports/redis-failover.sh');
  const { stdout } = await promisify(execFile)('sh', [script]);
  expect(stdout).toContain('SET b 1 with OK');
  expect(stdout.match(/has a = "1" and b = \(nil\)/g)).toHaveLength(2);
});
