import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { withWriters } from './persistence.ts';
import { listInstances } from './processes/instances.ts';
import { planLayout } from './processes/layout.ts';

const root = testDirectory();
let cases = 0;

test.each([
  ['redis-server --dir $DATA_DIR', 'redis.pid', ['redis']],
  ['redis-server --save "" --dir $DATA_DIR', 'redis.pid', []],
  ['redis-server --save "" --appendonly yes --dir $DATA_DIR', 'appendonly.aof', ['redis']],
  ['sh start.sh', 'dump.rdb', ['redis']],
  ['sh start.sh', 'redis.log', []],
])('%s, which has written %s, restarts %j', (command, file, expected) => {
  const directory = join(root, String(++cases));
  mkdirSync(join(directory, 'redis'), { recursive: true });
  writeFileSync(join(directory, 'redis', file), '');
  const instances = listInstances({ redis: { command }, api: { command: 'node api.js' } });
  const roles = { ...planLayout(instances, 'http://api', {}), copied: [] };
  expect(withWriters(roles, { dataDir: join(directory, 'api') }).persistent).toEqual(expected);
});
