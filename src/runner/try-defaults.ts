/**
 * A default run restarts its nodes without the server settings. A server setting may affect the files, however, so that a correct server then
 * fails to start or lacks its data. Before the load, the run therefore writes a key, restarts the nodes without the server settings,
 * reads the key, and restarts them with the server settings again.
 */
import { join } from 'node:path';
import { raceAbort } from '../base/aborted.ts';
import { redact } from '../base/secrets.ts';
import { formatStatus, quoteError } from '../cluster/exits/classify-exit.ts';
import { type Exit, getEffect } from '../cluster/exits/assess-exit.ts';
import type { System } from '../cluster/system.ts';
import { type Fault, type FaultReport, restoresDefaults } from '../nemesis/fault.ts';
import { RESERVED_KEYS, sleep, withSession } from './clients/send.ts';
import type { StartedRun } from './fuzz-types.ts';
import type { Requirement } from './requirements/requirement.ts';
import type { Plan } from './plan/plan.ts';
import { checkScript, type Step } from './run/start/check-scripts.ts';
import { isExpected } from './run/start/initial-check.ts';
import type { TestSetup } from './setup/test-setup.ts';

const FIRST_KEY = RESERVED_KEYS.trialRestart;
const RETRY_NS = 100e6;

/** Returns the setup of a run that keeps its server settings, or undefined if this run need not. After a failure, the system is unusable. */
export async function tryDefaults(system: System, run: StartedRun): Promise<TestSetup | undefined> {
  const { plan, setup, options, observer } = run;
  const { subject, workload } = setup.context;
  // The run that made a given plan has tried it, and no server setting of the built-in store affects its files.
  if (!plan.temporaryKnobs || options.plan !== undefined || subject.trustedClient) return undefined;
  observer.onPhase?.('trial restart with the default settings');
  const signal = AbortSignal.any([options.interrupt, options.abort]);
  const trial = writeAndRestart(system, plan, workload.model === 'list-append');
  const exited = Promise.withResolvers<Exit>();
  system.onEvent((event) => event.type === 'exit' && exited.resolve(event));
  const failure = await raceAbort(Promise.race([trial, exited.promise]), signal);
  if (failure === undefined) return undefined;
  observer.onUnconfirmed?.();
  return keepServerSettings(failure, run);
}

/** A server may reject the files of another setting even by a panic, so a crash makes the pass weak instead of invalid. */
function keepServerSettings(failure: string | Exit, { setup, directory }: StartedRun): TestSetup {
  const hasExited = typeof failure !== 'string';
  const cause = hasExited
    ? `${failure.node} exited with ${formatStatus(failure)}${quoteError(failure)}`
    : failure;
  const problem = redact(`in a trial restart with the default settings, ${cause}`);
  const context = { ...setup.context, defaultsProblem: problem };
  if (!hasExited || getEffect('knobs', failure) !== 'crash') return { ...setup, context };
  const crash: Requirement = {
    name: 'the trial restart',
    level: 'default',
    reason: 'nothing-to-check',
    problem,
    remedy: `read ${join(directory.nodes, `${failure.node}.log`)}`,
  };
  return { ...setup, context, unmet: [...(setup.unmet ?? []), crash] };
}

async function writeAndRestart(
  system: System,
  plan: Plan,
  lists: boolean,
): Promise<string | undefined> {
  const restart = plan.faults.find(restoresDefaults) as Fault;
  let key = FIRST_KEY;
  // An update without a response may still take effect, so each attempt has its own key.
  const hasWritten = await retry(system, plan, () => createScript(plan, ++key, lists).slice(0, -1));
  if (!hasWritten) return 'no key could be written';
  for (const restartsWith of ['defaults', 'drawn'] as const) {
    const { error } = await crash(system, { ...restart, kind: 'kill', restartsWith });
    if (error !== undefined) return error;
    if (!(await retry(system, plan, () => createScript(plan, key, lists).slice(-1))))
      return 'a key could not be read again';
  }
  return undefined;
}

/** Returns the updates of a fresh key and then its read. */
function createScript({ initialCheck }: Plan, key: number, lists: boolean): Step[] {
  const { operations = [] } = initialCheck ?? {};
  const scripts = operations.map((f) => checkScript(f, key, lists));
  const isUsable = (steps: readonly Step[]): boolean =>
    steps.at(-1)?.expected !== undefined && steps.every(({ f }) => operations.includes(f));
  const script = scripts.find(isUsable) ?? [];
  // A mode may allow stale reads, so only the last one is kept, and it is repeated.
  return script.filter(({ f }, i) => f !== 'read' || i === script.length - 1);
}

async function crash(system: System, fault: Fault): Promise<FaultReport> {
  const report = await new Promise<FaultReport>((resolve) => system.inject(fault, resolve));
  if (report.error !== undefined) return report;
  return new Promise((resolve) => system.undo(fault.id, resolve));
}

/** Tries the nodes in turn, and returns whether one gave the expected responses in time. */
async function retry(system: System, plan: Plan, listSteps: () => Step[]): Promise<boolean> {
  const untilNs = system.nowNs() + plan.final.rejoinMs * 1e6;
  for (let turn = 0; system.nowNs() < untilNs; turn++) {
    const node = system.nodes[turn % system.nodes.length] as string;
    const hasSucceeded = await withSession(system, node, async (send) => {
      for (const step of listSteps()) {
        const { f, key, value } = step;
        if (!isExpected({ step, outcome: await send({ f, key, value }) })) return false;
      }
      return true;
    });
    if (hasSucceeded) return true;
    await sleep(system, RETRY_NS);
  }
  return false;
}
