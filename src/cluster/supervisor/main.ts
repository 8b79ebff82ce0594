/**
 * The entry point of a supervisor. The first line of stdin is a `SupervisorConfig`, and each further one is a
 * credential to mask in the logs. When stdin closes, the parent process is gone, so the supervisor cleans up and exits
 * unless the cluster was detached. It prints one line on stdout to report that it is listening, or why it failed.
 */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { extname } from 'node:path';
import { createInterface } from 'node:readline';
import { addCredential, importSecrets, redactLog } from '../../base/secrets.ts';
import { redactLogs } from '../../history/log-files.ts';
import type { CreateDriver } from '../driver.ts';
import { claimStopped } from '../state/cluster-record.ts';
import { Supervisor } from './supervisor.ts';
import type { SupervisorConfig } from './supervisor-config.ts';

const lines = createInterface({ input: process.stdin });
const closed = once(lines, 'close');
let hasCredentials = false;
lines.once('line', (config) => {
  lines.on('line', (credential) => {
    hasCredentials = true;
    addCredential(JSON.parse(credential) as string);
  });
  void main(JSON.parse(config) as SupervisorConfig);
});
process.stdout.on('error', () => {});

async function main(config: SupervisorConfig): Promise<void> {
  // This process stores the logs, and runs the target's hooks, whose errors may quote a command with its password.
  importSecrets(config.maskedValues);
  const path = `../${config.driver}${extname(import.meta.url)}`;
  const { default: createDriver } = (await import(path)) as { default: CreateDriver<unknown> };
  // The driver is created first, so that a failure leaves no directory behind.
  const driver = await createDriver(config, (event) => supervisor.handleEvent(event));
  try {
    // mkdir fails if the directory exists, which ensures that two supervisors never share a cluster name.
    if (config.record?.state === undefined) mkdirSync(config.dir, { mode: 0o700 });
    else claimStopped(config.dir);
  } catch (error) {
    report({ error: (error as NodeJS.ErrnoException).code ?? String(error) });
    process.exit(1);
  }
  const supervisor: Supervisor = new Supervisor(config, driver);
  const stop = async (): Promise<void> => {
    // A server may log a credential before a client learns it. A parent that has stopped the cluster masks those lines itself.
    const masksLogs = (hasCredentials || supervisor.hasTargetState) && !supervisor.isStopping;
    await supervisor.stop();
    if (masksLogs) await redactLogs(config.logDir);
  };
  let stopped: Promise<void> | undefined;
  const exitWith = (code: number) => (): void =>
    void (stopped ??= stop()).then(
      () => process.exit(code),
      // Rethrowing would trigger the `uncaughtException` handler, which stops the supervisor again and loops forever.
      (error: Error) => {
        process.stderr.write(`${error.stack ?? error.message}\n`);
        process.exit(1);
      },
    );
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, exitWith(0));
  process.on('uncaughtException', (error) => {
    process.stderr.write(`${redactLog(error.stack ?? error.message)}\n`);
    supervisor.reportUncaught(error);
    exitWith(1)();
  });
  void closed.then(() => {
    if (!supervisor.kept) exitWith(0)();
  });
  try {
    await supervisor.listen();
    report({ listening: true });
  } catch (error) {
    report({ error: String(error) });
    exitWith(1)();
  }
}

function report(message: object): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}
