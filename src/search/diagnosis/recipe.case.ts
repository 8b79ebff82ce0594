/** Builds failed runs and recipes for the tests of the diagnosis. */
import type { Anomaly } from '../../checkers/verdict.ts';
import type { History, HistoryEvent, NemesisEvent } from '../../history/event.ts';
import { cut } from '../../nemesis/draw.ts';
import type { Fault, FaultKind } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { summarizeFault } from '../../nemesis/fault-summary.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { cutRun, type RunToCut } from './cut-run.ts';
import type { CutRun } from './recipe.ts';

export const S = 1e9;
const NODES = ['n1', 'n2', 'n3'];

/** Parses faults such as `kill:one n1` or `power:majority n1 n2`. Fault `i` is active from second `2i + 1` to `2i + 2`. */
export function parseFaults(...texts: readonly string[]): Fault[] {
  return texts.map((text, i) => {
    const [kind, shape = '', ...nodes] = text.split(/[: ]/);
    const others = NODES.filter((node) => !nodes.includes(node));
    const links = kind === 'partition' ? cut(nodes, others) : [];
    const times = { atNs: (2 * i + 1) * S, forNs: S };
    return {
      ...ON_SCHEDULE,
      id: i + 1,
      kind: kind as FaultKind,
      shape,
      nodes,
      links,
      params: {},
      due: { type: 'after', sequence: 1 },
      ...times,
    };
  });
}

/** Returns a run with a read in every second, whose only anomaly cites the read at `second`. */
export function createRun(
  faults: readonly Fault[],
  second = 2 * faults.length + 1,
  changes: Partial<Plan> = {},
): RunToCut {
  const plan = {
    format: 'hermes-plan/1',
    nodes: NODES,
    nemesis: ['sweep'],
    options: {},
    bugs: [],
    workload: { name: 'register', keys: 1, mix: { read: 2, write: 2, cas: 1 } },
    clients: { count: 3, pacing: { opsPerSecond: 40 } },
    ops: 4000,
    timeLimitMs: 100_000,
    final: { rejoinMs: 30_000, timeoutMs: 10_000 },
    faults,
    ...changes,
  } as Plan;
  const events = Array.from({ length: 200 }, (_, index) => ({
    index,
    type: index % 2 === 0 ? 'invoke' : 'ok',
    process: 0,
    f: 'read',
    key: 0,
    value: null,
    time: Math.floor(index / 2) * S,
  })) as HistoryEvent[];
  const history = { header: { hermes: 1 }, events, nemesis: faults.flatMap(toEvents) } as History;
  const anomaly: Anomaly = {
    type: 'nonlinearizable',
    form: 'stale read',
    why: '',
    operations: [2 * second],
  };
  return { plan, history, anomalies: [anomaly], knobs: [], isDurable: true };
}

export function createCut(...faults: readonly string[]): CutRun {
  return cutRun(createRun(parseFaults(...faults)))[0] as CutRun;
}

function toEvents(fault: Fault): NemesisEvent[] {
  const { id, atNs, forNs } = fault;
  const { kind, shape, nodes, links, params, atStep, maintenance } = summarizeFault(fault);
  const value = {
    id,
    shape,
    nodes: nodes === 'leader' ? [] : nodes,
    links,
    params,
    atStep,
    maintenance,
  };
  const common = { index: 0, process: 'nemesis', type: 'info' } as const;
  const endedNs = atNs + forNs;
  return [
    { ...common, f: `start ${kind}`, time: atNs, value },
    { ...common, f: `stop ${kind}`, time: endedNs, value: { ...value, endedNs, bitten: true } },
  ];
}
