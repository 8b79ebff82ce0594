/** Runs the commands of a suite, decides their outcomes, and records them. */
import { appendFile } from 'node:fs/promises';
import type { Outcome } from '../../base/operation.ts';
import { truncate } from '../../base/truncate.ts';
import { type CommandResult, runsUnderFaults } from '../../checkers/suite/suite-events.ts';
import type { Remote } from '../../cluster/control/rpc.ts';
import { waitAtMost } from '../../base/timers.ts';
import type { Session } from '../../cluster/system.ts';
import type { Collector } from './collector.ts';
import type { default as SuiteHost, Exit } from './suite-host.ts';
import type { SuiteLog } from './suite-log.ts';
import { canStart } from './suite-workload.ts';
import { type Command, locateCommand } from './template.ts';

interface Execution extends Command {
  readonly id: string;
  readonly exit: PromiseWithResolvers<Exit>;
  isTerminated: boolean;
}

export interface CommandRunnerOptions {
  readonly host: Remote<SuiteHost>;
  readonly collector: Collector;
  readonly log: SuiteLog;
  /** The file that receives the end of each command's output. */
  readonly outputFile: string;
}

/** The engine and its runtime report their own errors with exit codes that commands use too. */
const ENGINE_ERROR =
  /^(?:Error response from daemon|OCI runtime exec failed|Cannot connect to the Docker|error during connect|exec \/opt\/antithesis\/.*: ).*/;
const EVIDENCE_LINES = 10;
const MAX_LINE_LENGTH = 300;
/** A command may not have started yet when it is first terminated. */
const TERMINATION_TRIES = 3;
const TERMINATION_WAIT_MS = 5000;
const ABANDONED: Exit = { status: 'abandoned', output: '', wasDisturbed: false };

export class CommandRunner {
  /** When a command that runs under faults last succeeded. */
  succeededNs = -1;
  /** The first command that was killed, or that did not succeed after a pause. */
  interrupted: Command | undefined;
  isStopped = false;
  readonly #options: CommandRunnerOptions;
  readonly #running = new Map<Execution, Promise<CommandResult>>();

  constructor(options: CommandRunnerOptions) {
    this.#options = options;
  }

  get running(): readonly Command[] {
    return [...this.#running.keys()];
  }

  /** Never rejects. `id` selects the command's random numbers, and must be unique in the run. */
  run(command: Command, id: string): Promise<CommandResult> {
    const execution = { ...command, id, exit: Promise.withResolvers<Exit>(), isTerminated: false };
    const result = this.#execute(execution).finally(() => this.#running.delete(execution));
    this.#running.set(execution, result);
    return result;
  }

  /** Returns a session whose operations are commands. Those of a stored plan wait for the ones that exclude them. */
  openSession(commands: readonly Command[]): Session {
    const perform: (...args: Parameters<Session['submit']>) => Promise<void> = async (op, done) => {
      const command = commands.find(({ name, service }) => name === op.f && service === op.value);
      while (command !== undefined && !canStart(command.kind, this.running))
        await Promise.race(this.#running.values());
      const { outcome, error = '' } = await (command === undefined || this.isStopped
        ? Promise.resolve<CommandResult>({ outcome: 'unstarted', error: 'not started' })
        : this.run(command, String(op.id)));
      const failure: Outcome = { type: outcome === 'interrupted' ? 'info' : 'fail', error };
      if (!isClosed) done(outcome === 'ok' ? { type: 'ok', value: op.value } : failure);
    };
    let isClosed = false;
    return {
      onUp: (fn) => fn(),
      submit: (op, done) => void perform(op, done),
      close: () => void (isClosed = true),
    };
  }

  /** Terminates the running commands. Returns false if one may have survived. */
  async terminate(): Promise<boolean> {
    const { host, collector } = this.#options;
    await collector.flush();
    for (let tries = 0; tries < TERMINATION_TRIES && this.#running.size > 0; tries++) {
      const byService = Map.groupBy(this.#running.keys(), ({ service }) => service);
      const requests = Array.from(byService, ([service, executions]) => {
        collector.terminating.add(service);
        for (const execution of executions) execution.isTerminated = true;
        return host.terminate(
          service,
          executions.map(({ id }) => id),
        );
      });
      await Promise.allSettled(requests);
      await waitAtMost(TERMINATION_WAIT_MS, Promise.all(this.#running.values()));
    }
    await collector.flush();
    collector.terminating.clear();
    const haveEnded = this.#running.size === 0;
    await this.abandon();
    return haveEnded;
  }

  /** Stops waiting for the running commands, which end with their containers. */
  async abandon(): Promise<void> {
    for (const execution of this.#running.keys()) {
      execution.isTerminated = true;
      execution.exit.resolve(ABANDONED);
    }
    await Promise.all(this.#running.values());
  }

  async #execute(execution: Execution): Promise<CommandResult> {
    const { host, log, outputFile } = this.#options;
    const { name, kind, service, id } = execution;
    const startNs = log.nowNs();
    host
      .run(service, locateCommand(execution), id)
      .catch(({ message }: Error) => ({ ...ABANDONED, status: message }))
      .then(execution.exit.resolve, execution.exit.reject);
    const exit = await execution.exit.promise;
    const result = classifyExit(exit, execution.isTerminated);
    log.record('command', { name, kind, service, startNs, ...result });
    if (result.outcome === 'ok' && runsUnderFaults(kind)) this.succeededNs = log.nowNs();
    if (result.outcome === 'interrupted' && !ENGINE_ERROR.test(exit.output))
      this.interrupted ??= execution;
    const period = [startNs, log.nowNs()].map((ns) => (ns / 1e9).toFixed(3)).join(' to ');
    const heading = `--- ${name} in ${service}, ${period} s: ${result.error ?? 'ok'}`;
    // The history has the output that matters, so a full disk must not fail the command.
    await appendFile(outputFile, `${`${heading}\n${exit.output}`.trimEnd()}\n`).catch(() => {});
    return result;
  }
}

export function classifyExit(
  { status, output, wasDisturbed }: Exit,
  isTerminated: boolean,
): CommandResult {
  // A command may handle the signal and exit with 0, without having completed.
  if (isTerminated) return { outcome: 'interrupted', error: 'terminated at the end of the run' };
  if (status === 'exit 0') return { outcome: 'ok' };
  if (wasDisturbed) return { outcome: 'interrupted', error: 'its container was paused or down' };
  const [engineError] = ENGINE_ERROR.exec(output) ?? [];
  if (engineError !== undefined || !status.startsWith('exit '))
    return { outcome: 'unstarted', error: truncate(engineError ?? status, MAX_LINE_LENGTH) };
  const lines = output.split(/\r?\n/).filter((line) => line.trim() !== '');
  return {
    outcome: 'failed',
    error: status.replace('exit', 'exit code'),
    output: lines.slice(-EVIDENCE_LINES).map((line) => truncate(line, MAX_LINE_LENGTH)),
  };
}
