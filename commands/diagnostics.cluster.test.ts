/** Tests that the commands name the cause of a crash or of a failed set-up, and no secret. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';

const dir = testDirectory();
const env = { CI: '1', HERMES_STATE: join(dir, 'state') };
const DEFECTIVE = new URL('../src/runner/run/fixtures/defective-target.case.ts', import.meta.url)
  .pathname;

/** Returns the flags for a correct target with these further members, which can refer to it as `base`. */
function writeTarget(name: string, members: string): string[] {
  const file = join(dir, `${name}.ts`);
  writeFileSync(
    file,
    `import { defectiveTarget } from ${JSON.stringify(DEFECTIVE)};
    const base = defectiveTarget('none');
    export default { ...base, ${members} };`,
  );
  return ['--target', file, '--runtime', 'process'];
}

test('a hunt ends after two rounds if setup cannot be repeated, and names isolatesRuns', async () => {
  const target = writeTarget(
    'shared',
    `isolatesRuns: true,
    async setup([node]) { if (node.sharedWith) throw new Error('already initialized'); }`,
  );
  const flags = ['--for', '1h', '--jobs', '1', '--seed', '1', '--store', join(dir, 'hunt')];
  const { code, stdout } = await start(['hunt', ...target, ...flags, '--json'], env).ended;
  const { runs, why, notes } = JSON.parse(stdout) as HuntResult;
  expect([code, runs.wasted]).toEqual([2, 2]);
  expect(why).toMatch(/isolatesRuns.*already initialized/);
  expect(notes.join()).toContain('node.sharedWith');
});

test('the summary and the report show a fatal line that a long stack trace follows (nightly)', async () => {
  const crash = `process.on('SIGUSR2', () => {
    require('node:fs').appendFileSync(1, 'Fatal Python error: Segmentation fault\\n' + '  a frame\\n'.repeat(5000));
    process.exit(1);
  });
  require('node:fs').writeFileSync(${JSON.stringify(join(dir, 'pid'))}, String(process.pid));`;
  const target = writeTarget(
    'crashing',
    `program(node) {
      const { command, args: [flag, script, ...rest] } = base.program(node);
      return { command, args: [flag, ${JSON.stringify(crash)} + script, ...rest] };
    },
    async settled(nodes) {
      const pid = process.getBuiltinModule('node:fs').readFileSync(${JSON.stringify(join(dir, 'pid'))}, 'utf8');
      process.kill(Number(pid), 'SIGUSR2');
      throw new Error('it is about to crash');
    }`,
  );
  const store = join(dir, 'crash');
  const flags = ['--nemesis', 'none', '--ops', '20', '--store', store];
  const { code, stdout } = await start(['fuzz', ...target, ...flags], env).ended;
  expect(code).toBe(1);
  expect(stdout).toContain('Segmentation fault');
  expect(readFileSync(join(store, 'latest/report.html'), 'utf8')).toContain(
    '<td>Fatal Python error: Segmentation fault</td>',
  );
});

test('a slow start shows its current error (nightly)', async () => {
  const target = writeTarget('slow', `async ready() { throw new Error('no leader yet'); }`);
  const { child, ended } = start(['cluster', 'up', ...target], env);
  child.stderr.on('data', (text: string) => {
    if (text.includes('still waiting')) child.kill('SIGINT');
  });
  expect((await ended).stderr).toContain('still waiting: n1 is not ready: no leader yet');
});

test('a password is masked in the form into which the application expands it', async () => {
  writeFileSync(join(dir, '.env'), 'WORD=made-up\nMAIL_PASSWORD=${WORD}\\$7');
  writeFileSync(
    join(dir, 'server.cjs'),
    `console.error('login failed for made-up$7');
    require('node:http').createServer((_, response) => response.end('0')).listen(process.env.PORT, '127.0.0.1');`,
  );
  const file = join(dir, 'masked.hermes.ts');
  writeFileSync(
    file,
    `export default {
      processes: { api: { command: ${JSON.stringify(`${process.execPath} server.cjs`)} } },
      actions: { add: ({ http, key }) => http.post('/' + key) },
      observe: ({ http, key }) => http.get('/' + key),
    };`,
  );
  const store = join(dir, 'masked');
  await start(['fuzz', file, '--nemesis', 'none', '--ops', '10', '--store', store], env).ended;
  expect(readFileSync(join(store, 'latest/nodes/api.log'), 'utf8')).toContain('failed for ***\n');
});
