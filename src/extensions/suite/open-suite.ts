/** Adds a suite to a started Compose project: waits for its set-up, finds its commands and runs `first_`. */
import { dirname, join } from 'node:path';
import { duration } from '../../base/format.ts';
import { random } from '../../base/random.ts';
import { waitUntil } from '../../base/timers.ts';
import { requireSupervisor } from '../../cluster/supervisor/supervisor-client.ts';
import type { OpenOptions } from '../../runner/setup/deployment.ts';
import type { System, SystemEvent } from '../../cluster/system.ts';
import { Collector } from './collector.ts';
import { CommandRunner } from './command-runner.ts';
import { Services } from './services.ts';
import { SuiteLog } from './suite-log.ts';
import { POLL_MS, type PreparedSuite, type SuiteParts, SuiteRun } from './suite-run.ts';
import {
  type Command,
  drawTemplate,
  listCommands,
  type ServiceFile,
  warnOfStrayFiles,
} from './template.ts';
import type { RunExtension } from '../../runner/run/run-extension.ts';
import { withoutClients } from '../../cluster/roles/suite-roles.ts';

/** Waits for a condition of the preparation, and returns false if it has timed out or a service has crashed. */
type Wait = (isDone: () => boolean) => Promise<boolean>;

export function attachSuite(plan: SuiteParts['plan'], options: OpenOptions): RunExtension {
  const closed = new AbortController();
  let suite: SuiteRun | undefined;
  /** The runner does not listen during the preparation, so its exits are delivered when the run starts. */
  const exits: SystemEvent[] = [];
  const wait: Wait = async (isDone) => {
    const isCancelled = (): boolean => options.signal.aborted || exits.length > 0;
    const { timeoutMs } = plan.suite;
    const hasSucceeded = await waitUntil(isDone, { intervalMs: POLL_MS, timeoutMs, isCancelled });
    options.signal.throwIfAborted();
    return hasSucceeded;
  };
  return {
    async prepare(system) {
      system.onEvent(
        (event) => (event.type === 'exit' || event.type === 'gone') && exits.push(event),
      );
      const parts = await connect(system, plan, options, closed);
      suite = new SuiteRun(parts, await prepare(parts, wait, options.onPhase));
    },
    reviseRoles(before) {
      const clients = plan.flags?.aim === undefined ? (suite?.clients ?? []) : [];
      const roles = withoutClients(before, clients);
      const note = `the clients of the suite (${clients.join(', ')}) lose links, but get no other faults unless --aim names them`;
      return roles === before ? undefined : { roles, note };
    },
    get load() {
      return suite?.load;
    },
    start: (run) => suite?.start(run, exits),
    stopLoad: () => suite?.stop(),
    conclude: (done) => suite?.conclude(done),
    finish: () => suite?.close(),
    async close() {
      closed.abort();
      return [];
    },
  };
}

async function connect(
  system: System,
  plan: SuiteParts['plan'],
  { run, logDir }: OpenOptions,
  closed: AbortController,
): Promise<SuiteParts> {
  const supervisor = await requireSupervisor(run);
  const services = new Services(supervisor);
  const { host } = services;
  const log = new SuiteLog();
  closed.signal.addEventListener('abort', () => {
    log.close();
    supervisor.close();
  });
  const collector = new Collector(host.volume, log);
  void collector.poll(closed.signal);
  const outputFile = join(dirname(logDir), 'commands.log');
  const commands = new CommandRunner({ host, collector, log, outputFile });
  return { plan, system, services, collector, commands, log, closed };
}

async function prepare(
  parts: SuiteParts,
  wait: Wait,
  onPhase: (phase: string) => void,
): Promise<PreparedSuite> {
  const { plan, services, collector, log } = parts;
  const source = random(plan.seed).split('suite');
  const idle = { template: drawTemplate([], undefined, source), servers: [], clients: [] };
  if (plan.suite.mode === 'assertions') return { ...idle, isReady: true, warnings: [] };
  onPhase('wait for setup_complete');
  if (!(await wait(() => collector.ready.size > 0))) {
    const why = `No service reported setup_complete within ${duration(plan.suite.timeoutMs)}, so no command ran. Once the system is ready, a service must call the SDK's function of that name, or append {"antithesis_setup":{"status":"complete"}} to $ANTITHESIS_OUTPUT_DIR/sdk.jsonl. If it needs longer, raise --suite-timeout.`;
    log.record('doubt', { reason: 'suite-incomplete', why });
    return { ...idle, isReady: false, warnings: [] };
  }
  const running = await services.listRunning();
  const [files, servers] = await Promise.all([
    listFiles(services, running),
    services.selectServers(running),
  ]);
  const all = listCommands(files);
  const template = drawTemplate(all, plan.flags?.template, source);
  const names = [...new Set(template.commands.map(({ name }) => name))];
  log.record('template', { name: template.name, commands: names });
  if (template.first !== undefined) onPhase(template.first.name);
  const isReady = template.first === undefined || (await runFirst(template.first, parts, wait));
  await services.syncDisks();
  // A service that listens on no port may also be a worker of the system, unless it plays a part in the suite.
  const isClient = (name: string): boolean =>
    !running.includes(name) ||
    all.length === 0 ||
    collector.ready.has(name) ||
    all.some(({ service }) => service === name);
  const candidates = plan.services?.aimed ?? [];
  const clients = candidates.filter((name) => !servers.includes(name) && isClient(name));
  return { template, servers, clients, isReady, warnings: warnOfStrayFiles(files) };
}

async function listFiles({ host }: Services, running: readonly string[]): Promise<ServiceFile[]> {
  const list = async (service: string): Promise<ServiceFile[]> =>
    (await host.listFiles(service)).map((file) => ({ ...file, service }));
  return (await Promise.all(running.map(list))).flat();
}

async function runFirst(first: Command, parts: SuiteParts, wait: Wait): Promise<boolean> {
  const { commands, log, plan } = parts;
  const result = commands.run(first, 'first');
  await wait(() => commands.running.length === 0);
  await commands.abandon();
  const { outcome } = await result;
  if (outcome === 'interrupted') {
    const why = `${first.name} did not finish within ${duration(plan.suite.timeoutMs)}. If it needs longer, raise --suite-timeout.`;
    log.record('doubt', { reason: 'suite-incomplete', why });
  }
  return outcome === 'ok';
}
