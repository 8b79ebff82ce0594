/**
 * Benchmarks the simulator on one core with 3 and 5 nodes: messages, operations, seeds and virtual seconds per CPU
 * second. Usage: `node bench/sim.ts [seconds per row]`
 *
 * The first rows drive only the state machines. The others are complete runs with clients, faults, recorder and
 * checkers, as in `hermes fuzz --runtime sim`. CPU time is used so that other load does not distort the result;
 * wall-clock time is also printed.
 */
import { hermesDataPath } from '../src/kv/protocols/hermes/data-path.ts';
import { makePlan } from '../src/runner/plan/make-plan.ts';
import type { PlanRequest } from '../src/runner/plan/plan-request.ts';
import { simulatePlan } from '../src/kv/simulate/simulate-plan.ts';
import { prepareTest } from '../src/extensions/extensions.ts';
import { RELIABLE_LINK } from '../src/kv/sim/network.case.ts';
import { drawScenario, type Scenario } from '../src/kv/sim/scenario.case.ts';
import { simulate } from '../src/kv/sim/simulate.case.ts';
import { NO_DEADLINE } from '../src/kv/sim/step.ts';

/** The work done for one seed. */
interface Work {
  readonly messages: number;
  readonly operations: number;
  readonly simulatedS: number;
}

interface Row {
  readonly name: string;
  readonly work: (seed: number) => Work | Promise<Work>;
}

/** Returns a long scenario with 16 clients on 8 registers. The network is reliable unless `faults` is set. */
function scenario(seed: number, nodes: number, faults: boolean): Scenario {
  const baseScenario = drawScenario(seed, {
    nodes: [nodes],
    keys: [8, 8],
    kinds: ['register'],
    clients: [16, 16],
    requests: faults ? [200, 200] : [5000, 5000],
  });
  const mix = { read: 5, write: 5, cas: 1, setnx: 0, getset: 2, delete: 0 };
  const faultFree = {
    links: baseScenario.links.map(() => RELIABLE_LINK),
    disturbances: [],
    thinkUs: 0,
  };
  return {
    ...baseScenario,
    mix,
    deadlineUs: NO_DEADLINE,
    patienceUs: 0,
    ...(faults ? {} : faultFree),
  };
}

function machineRow(nodes: number, faults: boolean, checkEvery: number): Row {
  const invariants = checkEvery === 0 ? 'no invariants' : 'all invariants';
  return {
    name: `machines, ${nodes} nodes, ${faults ? 'faults' : 'calm'}, ${invariants}`,
    work(seed) {
      const baseScenario = scenario(seed, nodes, faults);
      const { delivered, world } = simulate(hermesDataPath, baseScenario, {
        checkEvery,
        settle: false,
      });
      if (world.failure) throw new Error(`seed ${seed}: ${world.failure.message}`);
      return {
        messages: delivered,
        operations: world.ledger.events.length / 2,
        simulatedS: world.atUs / 1e6,
      };
    },
  };
}

async function fullRunRow(nodes: number, overrides: PlanRequest, invariants: number): Promise<Row> {
  const request: PlanRequest = { runtime: 'sim', nodes, ...overrides };
  const { context } = await prepareTest(request);
  const invariantsLabel = invariants === 0 ? 'no invariants' : 'all invariants';
  return {
    name: `runs, ${nodes} nodes, ${request.nemesis?.join() ?? ''}, ${request.ops} ops, ${invariantsLabel}`,
    async work(seed) {
      const plan = makePlan(request, seed, context);
      const { figures, verdict } = await simulatePlan(plan, { invariants });
      if (verdict.valid === false) throw new Error(`seed ${seed}: ${verdict.anomalies[0]?.why}`);
      const { messages, operations, simulatedNs } = figures;
      return { messages, operations, simulatedS: simulatedNs / 1e9 };
    },
  };
}

async function measure({ name, work }: Row, seconds: number): Promise<string> {
  for (let seed = 1; seed <= 8; seed++) await work(seed);
  const sum = { seeds: 0, messages: 0, operations: 0, simulatedS: 0 };
  const wall = performance.now();
  const before = process.cpuUsage();
  for (let seed = 9; performance.now() - wall < seconds * 1000; seed++) {
    const { messages, operations, simulatedS } = await work(seed);
    sum.seeds++;
    sum.messages += messages;
    sum.operations += operations;
    sum.simulatedS += simulatedS;
  }
  const cpuUsed = process.cpuUsage(before);
  const cpu = (cpuUsed.user + cpuUsed.system) / 1e6;
  const wallSeconds = ((performance.now() - wall) / 1000).toFixed(1);
  const rate = (n: number, width: number): string =>
    (n / cpu < 100 ? (n / cpu).toFixed(1) : Math.round(n / cpu).toLocaleString('en')).padStart(
      width,
    );
  return [
    name.padEnd(52),
    `${rate(sum.messages, 9)} messages/s`,
    `${rate(sum.operations, 8)} operations/s`,
    `${rate(sum.seeds, 6)} seeds/s`,
    `${rate(sum.simulatedS, 6)} s/s`,
    `(cpu ${cpu.toFixed(1)} s, wall ${wallSeconds} s)`,
  ].join('  ');
}

const SWARM: PlanRequest = { nemesis: ['swarm'], ops: 2000 };
const SHORT_SWARM: PlanRequest = { nemesis: ['swarm'], ops: 200, timeLimitS: 3 };
const WRITES: PlanRequest = {
  nemesis: ['none'],
  ops: 20_000,
  workload: 'register',
  mix: 'write=100,read=0',
  concurrency: '4n',
};

const seconds = Number(process.argv[2] ?? 3);
for (const nodes of [3, 5]) {
  const rows = [
    machineRow(nodes, false, 0),
    machineRow(nodes, true, 0),
    machineRow(nodes, true, 1),
    await fullRunRow(nodes, WRITES, 0),
    await fullRunRow(nodes, SWARM, 0),
    await fullRunRow(nodes, SWARM, 1),
    await fullRunRow(nodes, SHORT_SWARM, 1),
  ];
  for (const row of rows) console.log(await measure(row, seconds));
}
