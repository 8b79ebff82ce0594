/**
 * Runs the plan of a correct protocol with a bug that is added afterwards, so that the bug's own flags do not apply. As
 * on real nodes, only the history is checked, and simulated links have the latency of one machine.
 */
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Verdict } from '../../checkers/verdict.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { countHandovers } from '../../runner/run/faults/conditions/takeover.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { simulatePlan } from '../simulate/simulate-plan.ts';

export interface BlindBug {
  readonly protocol: string;
  readonly bug: string;
  readonly id: string;
  readonly group: 'core' | 'members-and-snapshots';
}

interface BlindSubject {
  readonly protocol: string;
  readonly bug?: string;
}

export interface BlindRun {
  readonly valid: Verdict['valid'];
  readonly handovers: number;
  readonly seconds: number;
  /** The seed of the plan, and why its run did not pass. */
  readonly problem: string | undefined;
}

const COMMAND = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));
const LOCAL_LINK = { us: [100, 400], slow: [1, 100], slowFactor: 10 } as const;

/** The bugs of these protocols need changes of leader, so their detection depends most on the schedule. */
export const LOG_BASED: ReadonlySet<string> = new Set(['raft', 'paxos', 'zab']);

/** Raft's bugs in membership changes and snapshots, which are measured apart from the others. */
const SEPARATE_BUGS = new Set(['R12', 'R13', 'R14', 'R15']);

/** Lists the bugs that a history of real replicas can show, group by group. */
export function listBlindBugs(): BlindBug[] {
  const bugs = PROTOCOL_NAMES.flatMap((protocol) =>
    (loadProtocol(protocol)?.bugs ?? [])
      .filter(({ run }) => run?.cannot === undefined)
      .map(({ name, id }): BlindBug => {
        const group = SEPARATE_BUGS.has(id) ? 'members-and-snapshots' : 'core';
        return { protocol, bug: name, id, group };
      }),
  );
  return bugs.toSorted((a, b) => a.group.localeCompare(b.group));
}

export async function runBlind(
  subject: BlindSubject,
  seed: number,
  flags: PlanRequest,
): Promise<BlindRun> {
  const plan = await planBlind(subject, seed, flags);
  const run = await (plan.sim === undefined ? runReal(plan) : simulate(plan));
  return { ...run, problem: run.problem && `seed ${plan.seed}: ${run.problem}` };
}

/** Each bug gets other schedules from the same `seed`, so that one unlucky schedule does not affect them all. */
export async function planBlind(
  { protocol, bug }: BlindSubject,
  seed: number,
  flags: PlanRequest,
): Promise<Plan> {
  const setup = await prepareTest({ ...flags, protocol });
  const bugs = listBlindBugs();
  const index = bugs.findIndex((each) => each.protocol === protocol && each.bug === bug);
  const correct = makePlan(setup.request, index < 0 ? seed : seed * 1000 + index, setup.context);
  // The options of a core bug select an algorithm. The others only make snapshots frequent, which the server settings must do.
  const isCore = bug !== undefined && bugs[index]?.group === 'core';
  const needed = isCore ? setup.context.subject.findBug?.(bug).options : {};
  const options = { ...correct.options, ...needed };
  const plan = { ...correct, options, bugs: bug === undefined ? [] : [bug] };
  if (plan.sim === undefined) return plan;
  const { limits: _, ...conditions } = plan.sim;
  return { ...plan, sim: { ...conditions, link: LOCAL_LINK } };
}

async function simulate(plan: Plan): Promise<BlindRun> {
  const { verdict, runRecord } = await simulatePlan(plan, { invariants: 0 });
  return {
    valid: verdict.valid,
    handovers: countHandovers(runRecord.faults),
    seconds: runRecord.durationNs / 1e9,
    problem: verdict.valid === true ? undefined : JSON.stringify(verdict).slice(0, 300),
  };
}

/** Replays the plan with the built command, because replicas take several times longer to restart from the sources. */
async function runReal(plan: Plan): Promise<BlindRun> {
  const cwd = await mkdtemp(join(tmpdir(), 'hermes-blind-'));
  const startMs = performance.now();
  try {
    await writeFile(join(cwd, 'plan.json'), JSON.stringify(plan));
    await writeFile(join(cwd, 'history.jsonl'), '{"hermes":1}\n');
    const { stdout } = spawnSync(process.execPath, [COMMAND, 'replay', cwd, '--json'], {
      cwd,
      encoding: 'utf8',
      maxBuffer: Infinity,
    });
    const results = JSON.parse(stdout) as Results;
    if ('error' in results) throw new Error(JSON.stringify(results.error));
    return {
      valid: results.valid,
      handovers: results.handovers ?? 0,
      seconds: (performance.now() - startMs) / 1000,
      problem: results.valid === true ? undefined : (results.anomalies[0]?.type ?? results.reason),
    };
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
