/** Tests traces of real replicas end to end: recording, diagrams, replay and shrinking. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../src/history/directory.case.ts';
import type { ShrinkResult } from '../src/search/shrink/shrink-result.ts';
import type { TraceReplay } from '../src/kv/replay/replay-trace.ts';
import { type Ended, start } from '../src/cli/start.case.ts';

const dir = testDirectory();
const env = { HERMES_STATE: join(dir, 'state'), CI: '1' };
const real = join(dir, 'real');
const simulated = join(dir, 'simulated');

const hermes = (...argv: string[]): Promise<Ended> => start(argv, env).ended;

/** Records a traced run in which a node is killed and restarted. */
async function trace(): Promise<void> {
  const { stdout, stderr } = await hermes(
    'fuzz',
    '--runtime',
    'process',
    '--trace',
    '--store',
    real,
    '--seed',
    '7',
    '--json',
    '--nodes',
    '3',
    '--keys',
    '3',
    '--ops',
    '300',
    '--time-limit',
    '6',
    '--nemesis',
    'kill:one,partition',
    '--nemesis-interval',
    '2',
    '--no-report',
  );
  expect(stdout, stderr).toContain('"faults"');
}

beforeAll(trace, 120_000);

test('fresh state machines reproduce a trace of real processes exactly, across kills', async () => {
  const { code, stdout } = await hermes('replay', '--verify-trace', '--store', real, '--json');
  const taken = JSON.parse(stdout) as TraceReplay;
  expect(taken).toMatchObject({ valid: true, deviations: [] });
  expect(taken.lives).toBeGreaterThan(3); // At least one node was restarted.
  expect(taken.steps).toBeGreaterThan(1000);
  expect(code).toBe(0);
});

test('detects a trace with one altered response', async () => {
  const path = join(real, 'latest', 'trace.jsonl');
  const sound = readFileSync(path, 'utf8');
  const lines = sound.split('\n');
  const at = lines.findIndex(
    (line, i) => i > 500 && line.includes('"output"') && !line.includes('"bytes":""'),
  );
  const event = JSON.parse(lines[at] as string) as { bytes: string };
  const bytes = Buffer.from(event.bytes, 'base64');
  bytes[0] = (bytes[0] as number) ^ 1;
  lines[at] = JSON.stringify({ ...event, bytes: bytes.toString('base64') });
  writeFileSync(path, lines.join('\n'));
  const { code, stdout } = await hermes('replay', '--verify-trace', '--store', real);
  writeFileSync(path, sound);
  expect(stdout).toContain('the replay deviated in 1 incarnation');
  expect(code).toBe(1);
}, 60_000);

test('draws one write as a sequence diagram', async () => {
  const svg = join(dir, 'one.svg');
  const { code, stdout } = await hermes('diagram', '--store', real, '--svg', svg);
  expect(code).toBe(0);
  for (const part of [/c\d+ write/, /INV \d/, /ACK \d/, /VAL \d/, /W \d/, /V \d/])
    expect(stdout).toMatch(part);
  // With three members, a write needs two INVs and two ACKs before the client gets its response.
  expect(stdout.match(/─ACK/g)?.length).toBeGreaterThanOrEqual(2);
  expect(readFileSync(svg, 'utf8')).toMatch(/^<svg /);
}, 60_000);

test('repeats a simulated run exactly and shrinks it to a few steps', async () => {
  await hermes(
    'fuzz',
    '--runtime',
    'sim',
    '--bug',
    'read-while-invalid',
    '--seed',
    '1',
    '--json',
    '--ops',
    '300',
    '--keys',
    '3',
    '--store',
    simulated,
    '--no-report',
  );
  const run = join(simulated, 'latest');
  const { code, stdout } = await hermes('shrink', run, '--store', simulated, '--json');
  expect(code).toBe(0);
  const shrunk = JSON.parse(stdout) as ShrinkResult;
  expect(shrunk.after.operations).toBeLessThan(10);
  expect(shrunk.steps?.after).toBeLessThan(20);
  expect(shrunk.diagram).toContain('INV');
  const again = await hermes('replay', run, '--store', simulated);
  expect(again.stdout).toContain('identical to');
  expect(again.code).toBe(1); // The run is still invalid.
}, 120_000);

test('shrinks a simulated run whose read follows the response to a write at the same instant', async () => {
  const store = ['--store', join(dir, 'instant')];
  const bug = ['--runtime', 'sim', '--protocol', 'raft', '--bug', 'read-from-leader'];
  const flags = ['--nodes', '3', '--ops', '200', '--seed', '7', '--stop-on-violation'];
  const run = await hermes('fuzz', ...bug, ...flags, '--no-report', ...store);
  // A change of the default schedule may require another seed.
  expect(run.stdout).toMatch(/(\d+\.\d{3}) +ok .*\n +\1 +read /);
  const { stdout, stderr } = await hermes('shrink', '--for', '90s', '--json', ...store);
  expect(JSON.parse(stdout), stderr).toMatchObject({ anomaly: 'nonlinearizable' });
});

test('a simulated run that stopped at its violation is replayed exactly', async () => {
  const store = ['--store', join(dir, 'stopped')];
  const staleReads = ['--protocol', 'zab', '--mode', 'local', '--expect', 'linearizable'];
  const flags = ['--runtime', 'sim', '--seed', '1', '--stop-on-violation', '--json'];
  const first = await hermes('fuzz', ...staleReads, ...flags, ...store);
  expect(JSON.parse(first.stdout).onlineViolation.stopped).toBe(true);
  const again = await hermes('replay', ...store);
  expect(again.stdout).toContain('identical to');
  expect(again.code).toBe(1);
}, 60_000);
