/** Sets the clocks of a container's processes from a temporary container that joins its PID namespace. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClockErrors } from '../clock/clock-errors.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import { whileFrozen } from './container-commands.ts';
import { clientEnv, type Engine, EngineError } from './engine.ts';
import { INSIDE } from './inside-paths.ts';
import { labelFlags } from './labels.ts';

export interface ClockOptions {
  readonly engine: Engine;
  /** The tag of the hermes image. */
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** These allow it to stop and modify the processes of any user. SYS_TIME, which sets the host's clock, is not needed. */
const CAPABILITIES = ['SYS_PTRACE', 'DAC_OVERRIDE', 'KILL'];
/** How long the engine may take to notice that a container has exited. */
const EXIT_DELAY_MS = 300;
const TIMEOUT_MS = 30_000;

/** Returns no counters if the container is not running. */
export async function setContainerClocks(
  { engine, image, labels }: ClockOptions,
  container: string,
  errors: ClockErrors,
): Promise<Counters> {
  const args = [
    ...['run', '--rm', '-i', '--pid', `container:${container}`, '--network', 'none', '--read-only'],
    ...['--cap-drop', 'ALL', ...CAPABILITIES.flatMap((each) => ['--cap-add', each])],
    ...['--security-opt', 'no-new-privileges', '--log-driver', 'none', ...labelFlags(labels)],
    ...['--entrypoint', INSIDE.node, image, `${INSIDE.source}/harness/cluster/clock/main.js`],
    ...[JSON.stringify(errors), '--freeze'],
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
  const [command = '', ...rest] = engine.argv(args);
  const helper = spawn(command, rest, {
    env: clientEnv(),
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  const exited = new Promise((resolve) => helper.on('error', resolve).on('close', resolve));
  helper.stdin.on('error', () => {});
  const stderr = text(helper.stderr);
  const lines = createInterface({ input: helper.stdout })[Symbol.asyncIterator]();
  const readLine = async (): Promise<string | undefined> => (await lines.next()).value;
  try {
    let line: string | undefined;
    while ((line = await readLine()) === 'freeze')
      await whileFrozen(engine, container, () => {
        helper.stdin.write('\n');
        return readLine();
      });
    if (line !== undefined) return JSON.parse(line) as Counters;
  } finally {
    helper.stdin.end();
    await exited;
  }
  throw new EngineError(args, 'no response', await stderr);
}
