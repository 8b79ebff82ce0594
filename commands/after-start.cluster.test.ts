/** Tests a target's start hook, state and configuration files on a server that must be unlocked after every start. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { getStoppedDirectory } from '../src/cluster/state/cluster-record.ts';
import { clusterDir, FILES, stateRoot } from '../src/cluster/state/state-directory.ts';
import { withSupervisor } from '../src/cluster/supervisor/with-supervisor.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';

const TARGET = '--target src/cluster/locked-store.case.ts --runtime process';
const WAIT = { timeout: 30_000 };
const state = usePrivateStateDirectory();
const store = testDirectory();
const scratch = testDirectory();
afterAll(() => state.remove());

async function hermes(line: string, env: Record<string, string> = {}): Promise<string> {
  const { code, stdout, stderr } = await start(line.split(' '), env).ended;
  expect(code, stdout + stderr).toBe(0);
  return stdout + stderr;
}

async function fuzz(flags: string, env: Record<string, string> = {}): Promise<Results> {
  const line = `fuzz ${flags} --seed 1 --store ${store} --json`;
  return JSON.parse((await start(line.split(' '), env).ended).stdout) as Results;
}

function readLog({ files }: Results): string {
  return readFileSync(join(files['dir'] as string, 'nodes/n1.log'), 'utf8');
}

function listFilesWith(text: string, directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => readFileSync(path, 'utf8').includes(text));
}

test('a run unlocks its node after each kill, and stores the configuration but not the token', async () => {
  const TOKEN_FILE = join(scratch, 'run');
  const results = await fuzz(
    `${TARGET} --arg setting:journal=truncate --nemesis kill --time-limit 3`,
    { TOKEN_FILE },
  );
  expect(results).toMatchObject({ anomalies: [], finalWrite: { node: 'n1' } });
  expect(readLog(results)).toContain('initialized with ***');
  expect(readLog(results).match(/started with truncate\n(.*\n)?unlocked/g)?.length).toBeGreaterThan(
    1,
  );
  expect(results.servers?.[0]?.files['conf/server.json']).toContain('"journal":"truncate"');
  expect(listFilesWith(readFileSync(TOKEN_FILE, 'utf8'), store)).toEqual([]);
});

test('a cluster unlocks its node after a restart, an exit and a reboot, and keeps the token until it is removed', async () => {
  const TOKEN_FILE = join(scratch, 'cluster');
  await hermes(`cluster up ${TARGET}`, { TOKEN_FILE });
  const token = readFileSync(TOKEN_FILE, 'utf8');
  const { pid, nodes } = await withSupervisor('default', async (_, description) => description);
  const request = (path: string): Promise<unknown> =>
    fetch(`http://127.0.0.1:${nodes[0]?.port}${path}`, { headers: { token } }).then(
      ({ status }) => status,
      () => 'down',
    );
  expect(statSync(FILES.record(clusterDir('default'))).mode & 0o777).toBe(0o600);

  expect(await hermes('cluster logs n1')).toContain('initialized with ***');
  await hermes('cluster kill n1');
  await hermes('cluster restart n1');
  expect(await request('/1')).toBe(200);

  expect(await request('/exit')).toBe('down');
  await expect.poll(() => request('/1'), WAIT).toBe(200);

  process.kill(pid, 'SIGTERM');
  await expect
    .poll(() => readdirSync(getStoppedDirectory(clusterDir('default'))), WAIT)
    .toContain('cluster.json');
  await hermes('cluster up');
  expect(await request('/1')).toBe(200);

  expect(await fuzz('--cluster default --nemesis none --ops 100')).toMatchObject({ valid: true });
  expect(listFilesWith(token, store)).toEqual([]);
  await hermes('cluster down');
  // The server's own database is saved, and so is the state that it needs.
  expect(listFilesWith(token, stateRoot()).filter((path) => !path.includes('data.db'))).toEqual([
    expect.stringMatching(/\/\.saved\/[^/]+\/cluster-state\.json$/),
  ]);
});

test('an uncaught error of a hook is named as the reason for an unknown verdict', async () => {
  const results = await fuzz(`${TARGET} --nemesis kill --time-limit 3`, { OMITS_AWAIT: '1' });
  expect(results.valid).toBe('unknown');
  expect(results.why).toContain('exited on an uncaught error (cannot renew ***');
});

test('a failing hook does not excuse an outage, and its error is shown (nightly)', async () => {
  const flags = `${TARGET} --no-knobs --nemesis kill --time-limit 25 --max-outage 8`;
  const results = await fuzz(flags, { LOSES_KEY_MS: '25000' });
  expect(results.anomalies).toContainEqual(expect.objectContaining({ type: 'outage' }));
  expect(JSON.stringify(results)).toContain('afterStart() failed: the key is lost');
});

test('a default run changes the configuration file when it restarts with the defaults (nightly)', async () => {
  const results = await fuzz(TARGET);
  expect(results.valid).toBe(true);
  expect(readLog(results)).toMatch(/started with truncate[^]*started with wal\nunlocked/);
});

test('ready is polled after a power loss, also without a hook (nightly)', async () => {
  const file = join(scratch, 'unlocks-when-ready.mts');
  const source = `import target from '${join(import.meta.dirname, '../src/cluster/locked-store.case.ts')}';
    export default { ...target, afterStart: undefined, ready: target.afterStart };`;
  writeFileSync(file, source);
  const results = await fuzz(
    `--target ${file} --runtime process --nemesis power:all --time-limit 10`,
  );
  expect(results.valid).toBe(true);
  expect(readLog(results).match(/unlocked/g)?.length).toBeGreaterThan(2);
});
