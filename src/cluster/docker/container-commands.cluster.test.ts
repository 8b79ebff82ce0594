import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { dockerSkipReason } from '../lab.case.ts';
import { guardExec, whileFrozen } from './container-commands.ts';
import { resolveEngine } from './engine.ts';
import { ensureImage } from './image/program-image.ts';
import { INSIDE } from './inside-paths.ts';
import { freshName } from './lab.case.ts';

const problem = await dockerSkipReason();
const IDLE = ['-e', 'setTimeout(() => {}, 120_000)'];

test.skipIf(problem !== undefined)('a pause waits until a slow exec has started', async () => {
  const engine = await resolveEngine(undefined);
  const image = await ensureImage(engine, () => {});
  const name = freshName();
  const flags = ['--detach', '--network', 'none', '--name', name, '--entrypoint', INSIDE.node];
  onTestFinished(async () => {
    await engine.call(['rm', '--force', '--volumes', name]);
  });
  await engine.call(['run', ...flags, image, ...IDLE]);
  const exec = ['exec', name, INSIDE.node, ...IDLE, 'command'];
  // The removal of the container ends the command with an error.
  guardExec(engine, name, () => sleep(500).then(() => engine.call(exec))).catch(() => {});
  await whileFrozen(engine, name, async () => {
    expect(await engine.call(['top', name])).toMatch(/ command$/m);
  });
});
