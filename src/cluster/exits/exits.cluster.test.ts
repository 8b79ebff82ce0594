/** Runs the built command on stores whose nodes exit. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../cli/start.case.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { usePrivateStateDirectory } from '../lab.case.ts';
import { changeMembers } from '../member-faults.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();

test('a programming error after a removal is a crash', async () => {
  const { valid, anomalies } = await changeMembers(dir, ['has-bug'], { shape: 'leave' });
  expect([valid, anomalies[0]?.why]).toEqual([false, expect.stringContaining('TypeError')]);
});

test('another exception makes the pass weak, and is quoted without its secret', async () => {
  const results = await changeMembers(dir, ['throws'], { shape: 'leave' });
  const text = 'n2 exited during a change of its membership (code 1): "Error: removed with ***"';
  expect(results).toMatchObject({ valid: true, excusedExits: [{ text, count: 1, weak: true }] });
  expect(results.weakReason).toContain(text);
  const report = readFileSync(join(dir, 'latest/report.html'), 'utf8');
  expect(report).toMatch(/<h1>.*\(weak\)<\/h1>[^]*<dt>exits<\/dt>/);
  for (const file of ['results.json', 'events.jsonl'])
    expect(readFileSync(join(dir, 'latest', file), 'utf8')).not.toContain('correct-horse');
});

test('a node that exits with the error of an aborted socket makes the run unknown', async () => {
  const fault = { kind: 'disconnect', shape: 'one', links: [['n2', 'n1']] } as const;
  expect(await changeMembers(dir, ['handles-resets'], fault)).toMatchObject({
    valid: 'unknown',
    reason: 'aborted-socket',
    why: expect.stringMatching(/ECONNABORTED.*n2 exited unexpectedly/),
  });
});

/** Runs a store whose node ends its first incarnation with `exit` at its hundredth request. */
function fuzz(exit: string, mayExit: string) {
  const files = testDirectory();
  const prelude = `{
    const marker = ${JSON.stringify(join(files, 'exited'))};
    let requests = 0;
    require('node:diagnostics_channel').subscribe('http.server.request.start', () => {
      if (++requests !== 100 || require('node:fs').existsSync(marker)) return;
      require('node:fs').writeFileSync(marker, '');
      setTimeout(() => { ${exit} });
    });
  }`;
  writeFileSync(
    join(files, 'target.mjs'),
    `import { defectiveTarget } from ${JSON.stringify(import.meta.resolve('../../runner/run/defective-target.case.ts'))};
    const correct = defectiveTarget('none');
    export default {
      ...correct,
      mayExit: ${mayExit},
      program(node) {
        const { command, args } = correct.program(node);
        return { command, args: args.with(1, ${JSON.stringify(prelude)} + args[1]) };
      },
    };`,
  );
  const flags =
    '--runtime process --workload register --nemesis none --time-limit 3 --rate 200 --seed 1';
  return start(['fuzz', '--target', join(files, 'target.mjs'), '--store', dir, ...flags.split(' ')])
    .ended;
}

test.each([
  ["throw new TypeError('lost the quorum')", '[/lost the quorum/]'],
  ["console.error('panic: lost the quorum'); process.exit(2)", '[/lost the quorum/]'],
  ['process.exit(3)', '[3]'],
])('a node is restarted after `%s` if its target declares that', async (exit, mayExit) => {
  const { code, stdout } = await fuzz(exit, mayExit);
  expect(code, stdout).toBe(0);
  expect(stdout).toMatch(/\n {2}exits +n1 exited as its target declares \(code \d\)/);
  expect(stdout).not.toContain('mayExit');
});

test('an exit that the target does not declare is a crash', async () => {
  const { code, stdout } = await fuzz('process.exit(4)', '[3, /lost the quorum/]');
  expect([code, stdout]).toEqual([1, expect.stringContaining('n1 crashed')]);
});
