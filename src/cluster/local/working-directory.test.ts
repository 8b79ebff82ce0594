import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import type { Exit } from '../exits/assess-exit.ts';
import { NodeProcess } from './node-process.ts';
import { MARKER_VARIABLE } from './process-tree.ts';

const dir = realpathSync(testDirectory());

/** Returns the working directory and the library path of a node whose data directory does not exist. */
async function report(node: string, env: Record<string, string>): Promise<readonly string[]> {
  const exited = Promise.withResolvers<Exit>();
  const args = ['-c', 'pwd -P; echo "$LD_LIBRARY_PATH"'];
  await new NodeProcess(node, join(dir, `${node}.log`), exited.resolve).start(
    ['/bin/sh', ...args],
    {
      command: '/bin/sh',
      args,
      env: { LD_LIBRARY_PATH: 'lib:$ORIGIN', ...env },
      directory: join(dir, node),
    },
  );
  return (await exited.promise).log;
}

test.runIf(process.platform === 'linux')(
  "only a target's program gets the data directory and absolute search paths",
  async () => {
    const cwd = process.cwd();
    expect(await report('n1', {})).toEqual([join(dir, 'n1'), `${join(cwd, 'lib')}:$ORIGIN`]);
    expect(await report('web', { [MARKER_VARIABLE]: `${dir}/web` })).toEqual([cwd, 'lib:$ORIGIN']);
  },
);
