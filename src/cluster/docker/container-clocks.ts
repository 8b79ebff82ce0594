/** Sets the clocks of a container's processes from a temporary container that joins its PID namespace. */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClockErrors } from '../clock/clock-errors.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import { observeChild } from '../observe-child.ts';
import { whileFrozen } from './container-commands.ts';
import { confine, type ContainerSpec } from './container-flags.ts';
import { type Engine, EngineError } from './engine.ts';
import { INSIDE } from './inside-paths.ts';

/** These allow it to stop and modify the processes of any user. SYS_TIME, which sets the host's clock, is not needed. */
const CAPABILITIES = ['SYS_PTRACE', 'DAC_OVERRIDE', 'KILL'];
/** How long the engine may take to notice that a container has exited. */
const EXIT_DELAY_MS = 300;
const TIMEOUT_MS = 30_000;

/** Returns no counters if the container is not running. */
export async function setContainerClocks(
  engine: Engine,
  { image, labels }: Pick<ContainerSpec, 'image' | 'labels'>,
  container: string,
  errors: ClockErrors,
): Promise<Counters> {
  const args = [
    'run',
    '--rm',
    '--interactive',
    '--pid',
    `container:${container}`,
    '--network',
    'none',
    '--log-driver',
    'none',
    ...confine(CAPABILITIES, labels),
    '--entrypoint',
    INSIDE.node,
    image,
    `${INSIDE.source}/cluster/clock/main.js`,
    JSON.stringify(errors),
    '--freeze',
  ];
  try {
    return await runHelper(engine, container, args);
  } catch {
    // If the container exits meanwhile, the error depends on the moment, so its state decides.
    await sleep(EXIT_DELAY_MS);
    const inspect = ['inspect', '--format', '{{.State.Running}}', container];
    if ((await engine.call(inspect).catch(() => '')).trim() !== 'true') return {};
    return await runHelper(engine, container, args);
  }
}

/** Runs `clock/main.ts`, and freezes the container whenever it asks for that. */
async function runHelper(engine: Engine, container: string, args: string[]): Promise<Counters> {
  const helper = engine.spawn(args);
  const { output, end } = observeChild(helper);
  const timer = setTimeout(() => void end(0), TIMEOUT_MS);
  const lines = createInterface({ input: helper.stdout as Readable })[Symbol.asyncIterator]();
  const readLine = async (): Promise<string | undefined> => (await lines.next()).value;
  try {
    let line: string | undefined;
    while ((line = await readLine()) === 'freeze')
      await whileFrozen(engine, container, () => {
        helper.stdin?.write('\n');
        return readLine();
      });
    if (line !== undefined) return JSON.parse(line) as Counters;
  } finally {
    await end(TIMEOUT_MS);
    clearTimeout(timer);
  }
  throw new EngineError(args, 'no response', output());
}
