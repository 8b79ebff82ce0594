/** Runs rolling upgrades of Redis end to end. Each new build is a script that wraps the installed server. */
import { readFileSync, writeFileSync, chmodSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { findTool } from '../src/cluster/netns/tool.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const REDIS = '--target redis --nodes 1 --runtime process --workload set --failover 0.5';

async function upgrade(name: string, firstStep: string) {
  // As root, hermes runs the server as `nobody`.
  chmodSync(dir, 0o755);
  const build = join(dir, name);
  const script = `[ "$1" = --version ] && echo 99.0 && exit; ${firstStep}; exec ${findTool('redis-server')} "$@"`;
  writeFileSync(build, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const argv = [
    'fuzz',
    ...REDIS.split(' '),
    '--upgrade-to',
    build,
    '--nemesis',
    'none',
    '--seed',
    '1',
  ];
  const { stdout, stderr } = await start([...argv, '--json', '--store', join(dir, 'runs')], {
    HERMES_STATE: join(dir, 'state'),
  }).ended;
  expect(stdout, stderr).toContain('"valid"');
  const results = JSON.parse(stdout) as Results;
  return {
    ...results,
    read: (file: string) => readFileSync(join(results.files['dir'] ?? '', file), 'utf8'),
  };
}

test('passes if the new build keeps the data, and records it in the plan and the report', async () => {
  const { valid, read } = await upgrade('compatible', 'echo new build');
  expect(valid).toBe(true);
  expect(read('nodes/n1.log')).toContain('new build');
  expect(JSON.parse(read('plan.json'))).toMatchObject({
    upgrade: { version: '99.0' },
    faults: [{ kind: 'upgrade' }],
  });
  expect(read('report.html')).toContain('→ 99.0: n1 done');
  const [before = '', after = ''] = read('history.jsonl')
    .split(/"(?:start|stop) upgrade"/)
    .toSpliced(1, 1);
  expect([before, after].map((events) => events.includes('"ok","f":"append"'))).toEqual([
    true,
    true,
  ]);
});

test('does not pass if the new build cannot read the old data', async () => {
  const { valid, faults } = await upgrade('incompatible', 'rm -rf appendonly* dump.rdb');
  expect({ valid, faults }).toMatchObject({ valid: false, faults: [{ bitten: true }] });
});
