/** Tests that `--print-plan` changes nothing on an engine that seems to have no images. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { composeSkipReason } from '../src/cluster/compose/lab.case.ts';
import { findTool } from '../src/cluster/netns/tool.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();
const problem = await composeSkipReason();

describe.skipIf(problem !== undefined)(
  `--print-plan${problem ? ` (skipped: ${problem})` : ''}`,
  () => {
    const project = join(dir, 'compose.yaml');
    const changes = join(dir, 'changes');

    test.each([
      '--target etcd --runtime docker',
      '--target etcd --image store:1 --upgrade-to store:2',
      `--compose ${project} --address redis://db* --upgrade-to store:2`,
    ])('pulls and builds no image for %s', async (flags) => {
      const script = `#!/bin/sh
case " $* " in
  *' image inspect '*) echo 'Error: No such image' >&2; exit 1 ;;
  *' pull '* | *' build '* | *' import '* | *' create '* | *' run '*) echo "$*" >>${changes}; exit 1 ;;
esac
exec ${findTool('docker')} "$@"`;
      writeFileSync(join(dir, 'docker'), script, { mode: 0o755 });
      writeFileSync(project, 'services: { db1: { image: "store:1" }, db2: { image: "store:1" } }');
      const env = { PATH: `${dir}:${process.env['PATH']}` };
      const { code, stdout, stderr } = await start(
        ['fuzz', '--print-plan', ...flags.split(' ')],
        env,
      ).ended;
      expect(existsSync(changes)).toBe(false);
      expect(code, stderr).toBe(0);
      expect(stdout).toMatch(/ s to .* (?:partition|pause|kill)/);
    });
  },
);
