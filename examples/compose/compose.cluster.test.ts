/**
 * Runs the commands of the README. By default only the etcd example runs; `npm run soak -- --compose` runs all three.
 * No registry is needed, because the Dockerfile is replaced by an image of the same packages from this machine.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { executableBlocks } from '../../docs/fenced-blocks.ts';
import { findCompose } from '../../src/harness/cluster/compose/compose-command.ts';
import { resolveEngine } from '../../src/harness/cluster/docker/engine.ts';
import { systemImage } from '../../src/harness/cluster/docker/image/system-image.ts';
import { dockerSkipReason, usePrivateStateDirectory } from '../../src/harness/cluster/lab.case.ts';
import type { Results } from '../../src/harness/runner/results.ts';
import { testDirectory } from '../../src/history/directory.case.ts';

const source = fileURLToPath(new URL('.', import.meta.url));
const blocks = executableBlocks(readFileSync(join(source, 'README.md'), 'utf8'));
const names = (process.env['HERMES_EXAMPLES'] ?? 'etcd').split(',');
const problem =
  (await dockerSkipReason()) ?? ((await findCompose()) ? undefined : 'needs Docker Compose');
const state = usePrivateStateDirectory();
const root = testDirectory();
const TIMEOUT_MS = 600_000;
afterAll(() => state.remove());

describe.skipIf(problem !== undefined).each(names)(
  `%s${problem ? ` (skipped: ${problem})` : ''}`,
  (name) => {
    const commands = blocks.filter(({ text }) => text.includes(`examples/compose/${name}/`));

    beforeAll(async () => {
      const copy = join(root, 'examples/compose');
      cpSync(source, copy, { recursive: true });
      const [, packages = ''] =
        /PACKAGES: ([^}]+?) *\}/.exec(readFileSync(join(copy, name, 'compose.yaml'), 'utf8')) ?? [];
      const needs = packages.split(' ').map((each) => ({ program: each, package: each }));
      const image = await systemImage(
        await resolveEngine(undefined),
        { name: `example-${name}`, needs },
        undefined,
        () => {},
      );
      writeFileSync(join(copy, 'Dockerfile'), `FROM ${image}\n`);
    }, TIMEOUT_MS);

    test('has a safe and an unsafe command', () => {
      expect(commands.map(({ exit }) => exit)).toEqual([0, 1]);
    });

    test.runIf(name === 'etcd')(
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
      },
    );
  },
);
