/** Checks that no flag or argument of any command replaces a file of the user. */
import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { sourceConfig } from '../scripts/docs/write.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
// Socket paths have a short length limit, so this is not the usual temporary directory.
const directory = mkdtempSync('/tmp/hermes-outputs-');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const MINE = 'the notes of a user\n';
const REPLICA = 'replica --id 1 --listen none';
const SIMULATED = 'fuzz --runtime sim --protocol raft --bug read-from-leader --nodes 3 --ops 200';

/**
 * The flags and arguments that name an output. Each row has a command that writes to OUT, and the user's file in OUT if
 * that is a directory. The commands of `REPEATED` are also run to completion.
 */
const OUTPUTS: readonly (readonly [parameter: string, command: string, inner?: string])[] = [
  ['bench --page', 'bench --quick --page OUT'],
  ['fuzz --junit', 'fuzz --runtime sim --ops 100 --junit OUT'],
  ['test --junit', 'test --runtime sim --ops 100 --junit OUT'],
  ['hunt --junit', 'hunt --runtime sim --for 1s --junit OUT'],
  ['maelstrom:doc --output', 'maelstrom doc --output OUT', 'protocol.md'],
  ['merge --junit', 'merge --junit OUT shard.json'],
  ['new NAME', 'new workload OUT/mine', 'mine.ts'],
  ['replica --data', `${REPLICA} --bootstrap --data OUT --socket OUT.socket`, 'lock'],
  ['replica --socket', `${REPLICA} --bootstrap --data OUT.data --socket OUT`],
  ['replica --trace', `${REPLICA} --bootstrap --data OUT.data --socket OUT.socket --trace OUT`],
];
const REPEATED: typeof OUTPUTS = [
  ['convert OUT', 'convert traced OUT --to jsonl'],
  ['convert OUT', 'convert traced OUT --to edn'],
  ['convert OUT', 'convert traced OUT --to elle'],
  ['diagram --svg', 'diagram traced --svg OUT'],
  ['explore --dot', 'explore --nodes 2 --writes 1,0 --dot OUT'],
  ['page FILE', 'page OUT'],
  ['report --out', 'report traced --out OUT'],
  ['report --out', 'report traced --markdown --out OUT'],
];

/**
 * These flags name no output in any command, except that `--store` is tested separately. A new flag that takes free text
 * belongs either here or, with a call of `checkOutput`, in `OUTPUTS`.
 */
const OTHER_FLAGS =
  `acceptors address against agent-image aim arg assume availability bin bug ca cert challenge
  check-memory checker client cluster compare compose concurrency config consistency-models
  context cpus define docker-host expect failover for group guest-file host hosts id image init
  invariant key key-dist known kubernetes listen log-pattern map max-memory-mb max-outage memory
  mix mode model name namespace nemesis nemesis-after nemesis-interval node nodes nodes-file
  older-than op-timeout-ms option panic-pattern password password-file path peer-listen peers
  pipeline profile protocol rate reads regions request-file rmws runtime secret-file seed seeds
  selector set setup shard spare ssh-private-key store suite-timeout target template test time
  time-scale tls-key total-amount upgrade-to username value-size warm-up workload writes
  ycsb`.split(/\s+/);
const OTHER_ARGUMENTS = `history kind node run shell test word
  agent-image:name findings:name merge:file runs:add:file`.split(/\s+/);

function hermes(command: string): Promise<{ code: unknown; stderr: string }> {
  const env = { ...process.env, HERMES_STATE: join(directory, 'state') };
  const argv = [join(root, 'bin/run.js'), ...command.split(' ')];
  return new Promise((resolve) =>
    execFile(process.execPath, argv, { cwd: directory, env, timeout: 30_000 }, (error, _, stderr) =>
      resolve({ code: error?.code ?? 0, stderr }),
    ),
  );
}

function writeMine(path: string): string {
  const file = join(directory, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, MINE);
  return file;
}

beforeAll(async () => {
  expect((await hermes(`${SIMULATED} --seed 7 --trace --store traced`)).code).toBe(1);
}, 60_000);

test('every flag and argument that takes free text is classified', async () => {
  const outputs = [...OUTPUTS, ...REPEATED].map(([parameter]) => parameter);
  const parameters = [];
  for (const each of (await sourceConfig()).commands) {
    const { flags, args } = await each.load();
    for (const name of Object.keys(args))
      if (!OTHER_ARGUMENTS.includes(name) && !OTHER_ARGUMENTS.includes(`${each.id}:${name}`))
        parameters.push(`${each.id} ${name.toUpperCase()}`);
    for (const [name, flag] of Object.entries({ ...flags })) {
      if (flag.type === 'boolean' || flag.options !== undefined) continue;
      const parsed = await Promise.resolve()
        .then(() => flag.parse('notes.txt', {} as never, flag as never))
        .catch(() => undefined);
      if (parsed === 'notes.txt' && !OTHER_FLAGS.includes(name))
        parameters.push(`${each.id} --${name}`);
    }
  }
  expect(new Set(parameters)).toEqual(new Set(outputs));
});

test.each([...OUTPUTS, ...REPEATED].map((row, i) => [row[1], row[2] ?? '', `kept${i}`]))(
  "%s keeps the user's file",
  async (command, inner, out) => {
    const file = writeMine(join(out, inner));
    const { code, stderr } = await hermes(command.replaceAll('OUT', out));
    expect(stderr).toMatch(new RegExp(`${out}.* exists`));
    expect(code).toBe(254);
    expect(readFileSync(file, 'utf8')).toBe(MINE);
  },
);

test.each(REPEATED.map((row, i) => [row[1], `twice${i}`]))(
  '%s replaces its own output',
  async (command, out) => {
    for (const _ of [1, 2])
      expect(await hermes(command.replaceAll('OUT', out))).toMatchObject({ code: 0 });
  },
);

test('a JUnit file is replaced through a symbolic link, but never if it is an input', async () => {
  symlinkSync('junit.xml', join(directory, 'link.xml'));
  for (const seed of [1, 2]) {
    await hermes(`${SIMULATED} --seed ${seed} --junit link.xml`);
    expect(readFileSync(join(directory, 'junit.xml'), 'utf8')).toContain(`seed ${seed}`);
  }
  writeFileSync(join(directory, 'empty.json'), '');
  expect((await hermes('merge --junit empty.json empty.json')).stderr).toContain('is an input');
});

test("a check does not replace the user's page beside the history", async () => {
  await hermes('convert traced beside.jsonl');
  const file = writeMine('beside.check.html');
  expect((await hermes('check beside.jsonl')).code).toBe(1);
  expect(readFileSync(file, 'utf8')).toBe(MINE);
});

test("a run and its removal keep the user's entries in the store", async () => {
  const files = ['store/latest', 'store/backups/20240101T000000Z-db/dump.sql'].map(writeMine);
  const link = join(directory, 'store/rmw/latest');
  mkdirSync(dirname(link));
  symlinkSync('releases/v3', link);
  await hermes(`${SIMULATED} --seed 7 --store store`);
  expect((await hermes('check --store store')).code).toBe(1);
  expect((await hermes('runs remove --store store --keep 0 --yes')).code).toBe(0);
  expect((await hermes('check --store store')).stderr).toContain('there are no runs');
  expect(files.filter(existsSync)).toEqual(files);
  expect(readlinkSync(link)).toBe('releases/v3');
});
