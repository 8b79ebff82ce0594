/**
 * Runs the commands of the README. The nightly tests run one example for each client, and `npm run soak` all.
 * No registry is needed, because the Dockerfile is replaced by an image of the same packages from this machine.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { executableBlocks } from '../../scripts/docs/fenced-blocks.ts';
import { composeSkipReason } from '../../src/cluster/compose/lab.case.ts';
import { resolveEngine } from '../../src/cluster/docker/engine.ts';
import { systemImage } from '../../src/cluster/docker/image/system-image.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import type { Results } from '../../src/runner/run/results/results.ts';
import { testDirectory } from '../../src/history/directory.case.ts';

const source = fileURLToPath(new URL('.', import.meta.url));
const blocks = executableBlocks(readFileSync(join(source, 'README.md'), 'utf8'));
const selection = process.env['HERMES_EXAMPLES'];
const names =
  selection === 'all'
    ? readdirSync(source).filter((name) => existsSync(join(source, name, 'compose.yaml')))
    : (selection ?? 'etcd,consul,garage,rabbitmq').split(',');
const problem = await composeSkipReason();
const state = usePrivateStateDirectory();
const root = testDirectory();
const TIMEOUT_MS = 900_000;
afterAll(() => state.remove());

/** Adds the environment that `.ci/run` installs in /opt/PACKAGE to an image, and returns the tag of the result. */
function addCondaPackage(base: string, name: string): string {
  const prefix = `/opt/${name}`;
  const tag = `hermes-example-${name}:conda`;
  if (!existsSync(prefix))
    throw new Error(`run: micromamba create -p ${prefix} -c conda-forge ${name}`);
  const input = `FROM ${base}\nCOPY . ${prefix}\nENV PATH=${prefix}/bin:$PATH\n`;
  execFileSync('docker', ['build', '--tag', tag, '--file', '-', prefix], { input, stdio: 'pipe' });
  return tag;
}

/** Only a leader that is cut off from its followers logs that it steps down. */
function expectIsolatedLeader(): void {
  const read = (file: string): string => readFileSync(join(root, 'histories/latest', file), 'utf8');
  const { faults } = JSON.parse(read('results.json')) as Results;
  const fault = faults.find(({ kind, bitten }) => kind === 'partition' && bitten);
  expect(read(`nodes/${fault?.nodes[0]}.log`)).toContain('failed to contact quorum of nodes');
}

describe.skipIf(problem !== undefined).each(names)(
  `%s${problem ? ` (skipped: ${problem})` : ''}`,
  (name) => {
    const commands = blocks.filter(({ text }) => text.includes(`examples/compose/${name}/`));

    beforeAll(async () => {
      const copy = join(root, 'examples/compose');
      cpSync(source, copy, { recursive: true });
      const project = readFileSync(join(copy, name, 'compose.yaml'), 'utf8');
      const [, packages = 'bash'] = /PACKAGES: ([^}]+?) *\}/.exec(project) ?? [];
      const [, conda] = /CONDA_PACKAGE: ([\w-]+)/.exec(project) ?? [];
      const needs = packages.split(' ').map((each) => ({ program: each, package: each }));
      const system = { name: `example-${conda === undefined ? name : 'base'}`, needs };
      const image = await systemImage(await resolveEngine(undefined), system, undefined, () => {});
      if (conda === undefined) writeFileSync(join(copy, 'Dockerfile'), `FROM ${image}\n`);
      else writeFileSync(join(copy, 'conda.Dockerfile'), `FROM ${addCondaPackage(image, conda)}\n`);
    }, TIMEOUT_MS);

    test('has a safe and an unsafe command', () => {
      expect(commands.map(({ exit }) => exit)).toEqual(name === 'vault' ? [0] : [0, 1]);
    });

    // Unlike `runIf`, an empty list reports no skipped test, which would fail CI.
    test.each(name === 'etcd' ? [name] : [])(
      'kill:leader finds the leader among the members that --address omits',
      { timeout: TIMEOUT_MS },
      () => {
        const flags = '--address etcd://kv1 --nemesis kill:leader --time-limit 6 --seed 1 --json';
        const argv = `fuzz --compose examples/compose/etcd/compose.yaml ${flags}`.split(' ');
        const { stdout, stderr } = spawnSync(
          process.execPath,
          [join(source, '../../bin/run.js'), ...argv],
          { cwd: root, encoding: 'utf8' },
        );
        const [fault] = (JSON.parse(stdout) as Results).faults;
        expect(fault, stdout + stderr).toMatchObject({ shape: 'leader', bitten: true });
        // The log of the victim's first incarnation must show that it had won an election.
        const log = readFileSync(
          join(root, `histories/latest/nodes/${fault?.nodes[0]}.log`),
          'utf8',
        );
        expect(log.split('restarting member')[0]).toContain('became leader');
      },
    );

    test.each(commands)(
      'the command that exits with $exit',
      { timeout: TIMEOUT_MS },
      ({ text, exit, shows }) => {
        const script = text.replace(
          'npx hermes',
          `'${process.execPath}' '${join(source, '../../bin/run.js')}'`,
        );
        const env = { ...process.env, NO_COLOR: '1' };
        const { status, stdout, stderr } = spawnSync('bash', ['-ec', script], {
          cwd: root,
          env,
          encoding: 'utf8',
        });
        expect(status, stdout + stderr).toBe(exit);
        for (const shown of shows) expect(stdout.replaceAll(/\s+/g, ' ')).toContain(shown);
        expect(stdout + stderr).not.toContain('example-password');
        if (name === 'consul' && exit === 0) expectIsolatedLeader();
      },
    );
  },
);
