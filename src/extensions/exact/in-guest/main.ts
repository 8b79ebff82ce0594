/** The entry point in the guest. It starts a cluster, pauses for the snapshot, and then records one run on it. */
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import type { UserError } from '../../../base/user-error.ts';
import type { History } from '../../../history/event.ts';
import { runDirectory } from '../../../history/store.ts';
import { readProc } from '../../../cluster/local/process-tree.ts';
import { NETNS } from '../../../cluster/netns/addresses.ts';
import { runTool } from '../../../cluster/netns/tool.ts';
import { makePlan } from '../../../runner/plan/make-plan.ts';
import type { Plan } from '../../../runner/plan/plan.ts';
import type { TestSetup } from '../../../runner/setup/test-setup.ts';
import { LogWatcher } from '../../../runner/run/logs/log-times.ts';
import { recordRun } from '../../../runner/run/record-run.ts';
import { restoreSetup } from '../../extensions.ts';
import type { Progress } from '../../../runner/run/run-record.ts';
import type { System } from '../../../cluster/system.ts';
import type { BootMessage, RunMessage } from '../protocol.ts';
import { FileSender, header, pause, readMessage, send } from './devices.ts';
import { runShell } from './shell.ts';
import { formatRecording } from '../../../history/recorder.ts';
import { redactHistory } from '../../../history/redact-history.ts';

const CLUSTER = 'guest';
const REPORT_MS = 500;
const LOG_POLL_MS = 100;
/** A run that exceeds its time limit by this much has hung. */
const OVERTIME_MS = 300_000;
const MISSING_FILE = 'If the guest lacks a file of this machine, add it with --guest-file PATH.';
const WARM_UP = { ops: 100, rate: 'max', nemesis: ['none'] };

const directory = runDirectory('/cluster');
const files = new FileSender(directory.dir);
const never = new AbortController().signal;
const onPhase = (text: string): void => send({ type: 'phase', text });
const opening = { logDir: directory.nodes, trace: false, onPhase, signal: never, direct: true };
const options = { interrupt: never, abort: never };
const recording = { warnings: [], options, observer: {}, logWatcher: undefined, savesCpu: true };

try {
  const { settings, disks, env } = readMessage() as BootMessage;
  Object.assign(process.env, env);
  onPhase('hermes in the guest');
  mkdirSync(directory.nodes, { recursive: true });
  const setup = await restoreSetup(settings, undefined);
  const request = { ...setup.request, ...WARM_UP, mode: settings.mode?.name };
  const { workload: _, ...cluster } = settings;
  const plan = { ...makePlan(request, 0, setup.context), ...cluster };
  const { system } = await setup.open(plan, { ...opening, run: CLUSTER, disks });
  await joinBridge();
  if (setup.isolatesRuns) await warmUp(setup, plan);
  pause();
  await perform(setup, system);
} catch (error) {
  const { message, hint = '' } = error as UserError;
  const isMissing = /ENOENT|not found|No such file|Cannot find/i.test(`${message} ${hint}`);
  send({ type: 'error', message, hint: isMissing ? `${hint}\n${MISSING_FILE}`.trim() : hint });
}
pause();

/** Lets the clients reach the nodes without the two processes that forward their connections on a host. */
async function joinBridge(): Promise<void> {
  const script = `ip link add hub type veth peer name guest netns $0 && ip addr add ${NETNS.tunnel}/24 dev hub &&
    ip link set hub up && nsenter --net=/proc/$0/ns/net ip link set guest master br0 up`;
  await runTool(['sh', '-c', script, `${findDriver()}`]);
}

/** Compiling code is slow under emulation, so it is done once, before the snapshot. */
async function warmUp(setup: TestSetup, plan: Plan): Promise<void> {
  onPhase('warming up the cluster for its snapshot');
  const opened = await setup.open(plan, { ...opening, run: 'warm-up', sharedWith: CLUSTER });
  await recordRun(opened, { ...recording, setup, plan, directory: runDirectory('/run') });
  await opened.stop();
}

async function perform(first: TestSetup, cluster: System): Promise<void> {
  const { plan, stopOnViolation } = readMessage() as RunMessage;
  setTimeout(() => {
    throw new Error('the run did not end');
  }, plan.timeLimitMs + OVERTIME_MS);
  const workload = plan.workload.module ?? plan.workload.name;
  const setup = plan.workload.isTest
    ? first
    : await first.derive({ ...first.request, ...plan.checkFlags, workload });
  // A target that does not isolate its runs was set up before the snapshot, under the cluster's name.
  const run = setup.isolatesRuns ? 'run' : CLUSTER;
  const opened = await setup.open(plan, { ...opening, run, sharedWith: CLUSTER });
  const logWatcher = new LogWatcher(directory, LOG_POLL_MS);
  let look: (() => Progress) | undefined;
  const report = (): void => {
    const { tally, status: _, ...progress } = look?.() ?? {};
    if (tally === undefined) return;
    send({ type: 'progress', invoked: tally.invoked, ...(progress as Progress) });
    files.send('*.jsonl');
  };
  const timer = setInterval(report, REPORT_MS);
  const onRunning = (getProgress: () => Progress): void => {
    look = getProgress;
    report();
  };
  const { runRecord } = await recordRun(opened, {
    ...recording,
    setup,
    plan,
    directory,
    logWatcher,
    observer: { onPhase, onRunning },
    options: { ...options, stopOnViolation },
    beforeEvent: (index, history) => index === header[1] && stop(cluster, redactHistory(history)),
  });
  clearInterval(timer);
  report();
  await logWatcher.save();
  files.send('{*.jsonl,nodes/*.log}', true);
  const { tally, ...rest } = runRecord;
  send({ type: 'done', record: rest, connectErrors: tally.connectErrors });
}

/** Completes the history file, whose last lines are still buffered, and opens the shell. */
function stop(cluster: System, history: History): never {
  const text = Buffer.from(formatRecording(history).join(''));
  writeFileSync(directory.history, text);
  send({ type: 'stopped', history: text.toString('utf8', files.sentBytes('history.jsonl')) });
  return runShell(directory, cluster.infos ?? [], findDriver());
}

/** Returns the process that owns the cluster's namespaces. */
function findDriver(): number {
  const isDriver = (file: string): boolean =>
    /^[^\0]*node\0[^\0]*local\/main\.js\0/.test(readProc(file));
  return Number(globSync('[0-9]*/cmdline', { cwd: '/proc' }).find(isDriver)?.split('/')[0]);
}
