/** A later fault must not hide that a service was down or broken, and a service may exit when it loses a dependency. */
import { globSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { fuzzTestFile } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Plan } from '../src/runner/plan/plan.ts';

const root = testDirectory();
const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const APPLICATION = `
  const { Redis } = require(${JSON.stringify(createRequire(import.meta.url).resolve('ioredis'))});
  const { PORT, API1_PORT, REDIS_URL, MODE } = process.env;
  const isFirst = PORT === API1_PORT;
  const retryStrategy = MODE.endsWith('no-reconnect') && isFirst ? null : () => 10;
  const redis = new Redis(REDIS_URL, { retryStrategy }).on('error', () => {});
  let hasLostRedis = false;
  redis.on('close', () => (MODE === 'exit' ? process.exit(1) : (hasLostRedis = true)));
  let calls = 0;
  let warmUp;
  if (MODE.startsWith('lease')) redis.set('leader', PORT, 'PX', 2000, 'NX');
  require('node:http').createServer(async ({ url }, response) => {
    if (MODE.startsWith('cold') && isFirst) await (warmUp ??= new Promise((done) => setTimeout(done, 3000)));
    if (MODE.startsWith('lock')) await redis.set(url + ':lock', PORT, 'PX', 2000, 'NX').catch(() => {});
    if (MODE === 'crash' && isFirst && ++calls === 15) throw new Error('a rare crash');
    if (MODE === 'standby' && isFirst === hasLostRedis) return response.writeHead(503).end();
    redis.incr(url).then(() => response.end(), () => response.writeHead(500).end());
  }).listen(PORT);`;

async function run(mode: string, members: string, command = 'exec node app.cjs') {
  const directory = mkdtempSync(join(root, mode));
  const file = join(directory, 'app.hermes.ts');
  writeFileSync(join(directory, 'app.cjs'), APPLICATION);
  writeFileSync(
    file,
    `import { defineTest, kill, restart } from '${resolve('dist/src/api.js')}';
    export default defineTest({
      processes: {
        redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --dir $DATA_DIR' },
        api: { command: '${command}', instances: 2, env: { MODE: '${mode}', REDIS_URL: 'redis://localhost:$REDIS_PORT' } },
      },
      settle: '200ms',
      failover: 0.345,
      actions: { add: ({ http, key }) => http.post('/' + key) },
      always: { bounded: ({ ok }) => ok.length < 1000 },
      ${members} });`,
  );
  const { code, stdout, stderr } = await fuzzTestFile(file);
  return { code, directory, summary: (stdout || stderr).replaceAll(/\s+/g, ' ') };
}

const RESTART = `faults: [restart('redis', '100ms')], timeLimit: 5`;
const RESTART_AND_KILL = `faults: [restart('redis', '100ms'), kill('api1', '100ms')]`;

describe('an application', () => {
  test.for([
    ['no-reconnect', RESTART_AND_KILL, 'the restart of redis'],
    // The first response of api1 comes after the time that is planned for the first fault.
    [
      'cold-no-reconnect',
      `${RESTART_AND_KILL}, opsPerKey: 0, timeout: '30s'`,
      'the restart of redis',
    ],
    ['no-reconnect', '', 'the reset in the experiment on key \\d+'],
  ] as const)(
    'fails if one instance does not reconnect, although a kill follows (%#)',
    async ([mode, members, fault]) => {
      const { code, summary } = await run(mode, members);
      expect(code, summary).toBe(1);
      expect(summary).toMatch(new RegExp(`After ${fault}, it failed \\d+ times on api1 in`));
    },
  );

  test('passes if its active instance has become the standby', async () => {
    const { code, summary } = await run('standby', RESTART);
    expect(code, summary).toBe(0);
    expect(summary).toContain('only 1 of 2 instances had to recover');
  });

  test.for([
    ['a lock in each call', 'lock-no-reconnect', 7],
    ['a lease at its start', 'lease-no-reconnect', 7],
    ['no lease', 'no-reconnect', 1],
  ] as const)('gets the pauses that it needs if it takes %s', async ([, mode, count]) => {
    const { directory } = await run(mode, '');
    const [file = ''] = globSync(join(directory, 'app', '2*', 'plan.json'));
    const { faults } = JSON.parse(readFileSync(file, 'utf8')) as Plan;
    const pauses = faults.filter(({ kind, nodes }) => kind === 'pause' && !nodes.includes('redis'));
    expect(pauses).toHaveLength(count);
  });

  test('is restarted if it exits while its dependency is down', async () => {
    const { code, summary } = await run('exit', RESTART);
    expect(code, summary).toBe(0);
    expect(summary).toContain('api1 exited during the restart of redis, and was restarted');
  });

  test('has crashed if its port stays closed under a file watcher', async () => {
    const { code, summary } = await run(
      'crash',
      'faults: [], timeLimit: 3',
      'node --watch app.cjs',
    );
    expect(code, summary).toBe(1);
    expect(summary).toMatch(/api1 crashed api1 closed its port .* Error: a rare crash/);
  });
});
