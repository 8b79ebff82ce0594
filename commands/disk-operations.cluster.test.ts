/** Crashes a target, a Compose service and the built-in store at their disk operations, through the built command. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type Ended, start } from '../src/cli/start.case.ts';
import { findCompose } from '../src/cluster/compose/compose-command.ts';
import { resolveEngine } from '../src/cluster/docker/engine.ts';
import { ensureImage } from '../src/cluster/docker/image/program-image.ts';
import { INSIDE } from '../src/cluster/docker/inside-paths.ts';
import { dockerSkipReason } from '../src/cluster/lab.case.ts';
import { probeLocalMachine } from '../src/cluster/local/machine-support.ts';
import { findProgram } from '../src/cluster/target/find-program.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { SERVER } from '../src/cli/log-store.case.ts';
import postgres from '../targets/postgres.ts';

const dir = testDirectory();
const { mount } = await probeLocalMachine();
const hasCompose = (await dockerSkipReason()) === undefined && (await findCompose()) !== undefined;
const hasPostgres = postgres.needs?.every((need) => findProgram(need) !== undefined);
const TARGET = join(import.meta.dirname, '../src/cli/log-store.case.ts');
const STORE = `--target ${TARGET}`;

function fuzz(line: string, env = {}): Promise<Ended> {
  const argv = ['fuzz', ...line.split(' '), '--seed', '1', '--store', dir];
  return start(argv, { HERMES_STATE: join(dir, 'state'), ...env }).ended;
}

async function fuzzAsJson(line: string, env = {}): Promise<Results> {
  const { stdout, stderr } = await fuzz(`${line} --json`, env);
  expect(stdout, stderr).toContain('"valid"');
  return JSON.parse(stdout) as Results;
}

/** Writes a schedule whose faults affect all nodes, and returns its path. */
function writeSchedule(name: string, faults: readonly object[]): string {
  const file = join(dir, `${name}.js`);
  const schedule = `(_, nodes) => ${JSON.stringify(faults)}.map((fault) => ({ ...fault, nodes }))`;
  writeFileSync(file, `export default { name: 'step', schedule: ${schedule} };`);
  return file;
}

/** Writes a schedule that kills a node before an operation of its compaction, and returns its flags. */
function killBefore(step: string): string {
  const fault = {
    kind: 'kill',
    atNs: 1e9,
    forNs: 1e8,
    maintenance: 'compaction',
    atStep: { step },
  };
  const file = writeSchedule(step.replaceAll(' ', '-'), [fault]);
  // Each key is retired early, so that no later write hides the loss.
  return `--nemesis ${file} --ops-per-key 4`;
}

describe.runIf(mount === true)(`on FUSE${mount === true ? '' : ` (skipped: ${mount})`}`, () => {
  test('a crash between two writes of a maintenance operation loses data, and the history names the operation', async () => {
    const { valid, faults, files, left } = await fuzzAsJson(
      `${STORE} ${killBefore('rename of new-log')}`,
    );
    expect({ valid, left }).toEqual({ valid: false, left: [] });
    expect(faults).toMatchObject([
      {
        text: 'kill {n1} before the rename of new-log during compaction',
        step: 'rename of new-log',
      },
    ]);
    expect(readFileSync(files['history'] as string, 'utf8')).toMatch(
      /"start kill".*"atStep":\{"step":"rename of new-log"\}/,
    );
  });

  test('the built-in store survives crashes at its operations, also during recovery (nightly)', async () => {
    const { valid, diskSteps, left } = await fuzzAsJson(
      '--protocol raft --nodes 3 --nemesis steps',
    );
    expect({ valid, left }).toEqual({ valid: true, left: [] });
    expect(diskSteps?.running['sync of log']?.seen).toBeGreaterThan(0);
    expect(Object.values(diskSteps?.recovery ?? {}).some(({ crashed }) => crashed > 0)).toBe(true);
  });

  test.runIf(hasPostgres)(
    'PostgreSQL restarts after a crash has left its lock file empty (nightly)',
    async () => {
      const step = 'first write to data/postmaster.pid';
      const kill = { kind: 'kill', forNs: 1e8, sequence: 1 };
      const file = writeSchedule('lock-file', [
        { ...kill, atNs: 1e9, awaitsRestart: false },
        { ...kill, atNs: 1.1e9, waitNs: 10e9, atStep: { step, inRecovery: true } },
      ]);
      const { valid, faults } = await fuzzAsJson(
        `--target postgres --mode synchronous --nodes 1 --nemesis ${file} --time-limit 4`,
      );
      expect([valid, faults[1]?.step]).toEqual([true, step]);
    },
  );

  test.runIf(hasCompose)(
    'a Compose service with two volumes is crashed exactly before its operation (nightly)',
    async () => {
      const image = await ensureImage(await resolveEngine(undefined), () => {});
      const entrypoint = [
        INSIDE.node,
        '-e',
        SERVER.replaceAll('$', '$$$$'),
        '/data',
        '0.0.0.0',
        '80',
      ];
      const file = join(dir, 'compose.yaml');
      writeFileSync(
        file,
        JSON.stringify({ services: { db: { image, entrypoint, volumes: ['/idle', '/data'] } } }),
      );
      const { valid, faults, left } = await fuzzAsJson(
        `${STORE} --compose ${file} --address db:80 ${killBefore('rename of new-log')}`,
      );
      expect({ valid, left, step: faults[0]?.step }).toEqual({
        valid: false,
        left: [],
        step: 'rename of new-log',
      });
    },
  );

  test('a crash one operation earlier loses nothing (nightly)', async () => {
    const { valid, faults } = await fuzzAsJson(`${STORE} ${killBefore('removal of log')}`);
    expect([valid, faults[0]?.step]).toEqual([true, 'removal of log']);
  });

  test('a run in which no node performs the operation is unknown (nightly)', async () => {
    expect(await fuzzAsJson(`${STORE} ${killBefore('removal of nothing')}`)).toMatchObject({
      valid: 'unknown',
      why: expect.stringContaining('No node was crashed before a disk operation'),
    });
  });

  test('in a test file with a target instead of an application, the operations are those of the disk (nightly)', async () => {
    const file = join(dir, 'target.hermes.js');
    writeFileSync(
      file,
      `import { defineTest } from '${join(import.meta.dirname, '../dist/src/api.js')}';
      export default defineTest({
        target: '${TARGET}', settle: '300ms',
        actions: { put: ({ http, key, id }) => http.put('/' + key + '/' + id) },
        observe: ({ http, key }) => http.get('/' + key),
        eventually: { 'a write is kept': ({ ok, state }) => ok.length === 0 || String(state) !== 'null' },
      });`,
    );
    const { valid, steps, faults } = await fuzzAsJson(`${file} --nemesis steps`, { FIXED: '1' });
    expect({ valid, steps }).toEqual({ valid: true, steps: undefined });
    expect(faults.some(({ step }) => step !== undefined)).toBe(true);
  });

  test('a correct target passes, and the summary has the coverage (nightly)', async () => {
    const { code, stdout } = await fuzz(`${STORE} --nemesis steps --verbose`, { FIXED: '1' });
    expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(
      /crash points a node was crashed at [1-9]\d* of \d+ distinct disk operations while running, and at [1-9]\d* of \d+ during recovery not crashed at the \S/,
    );
    expect(stdout).toMatch(/maintenance +compaction before \d+ faults?, completed [1-9]/);
    expect(code).toBe(0);
  });
});

test('the simulator has no disk operations', async () => {
  const { stderr } = await fuzz('--runtime sim --protocol raft --nemesis steps');
  expect(stderr).toContain('--nemesis steps is not supported here');
});
