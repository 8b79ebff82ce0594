/**
 * Reads the scenario files of nwtnni/paxos, which list the steps of a replicated chat room. A scenario becomes an
 * ordinary plan: each message is appended to a single list, and a crash is a kill that lasts until the server is
 * started again.
 */
import { readFile } from 'node:fs/promises';
import { nodeName } from '../../base/node-name.ts';
import { UserError } from '../../base/user-error.ts';
import type { PlannedOperation } from '../../runner/clients/pacers.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { decodeText } from '../../base/decode-text.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';

/** The time in ns between steps that have no explicit duration. */
const STEP_NS = 1e6;

const TYPES = ['Start', 'Connect', 'Disconnect', 'Put', 'Get', 'Crash', 'Sleep'] as const;

interface ScenarioStep {
  readonly type: (typeof TYPES)[number];
  readonly id: number;
  readonly count: number;
  readonly ms: number;
  readonly message: string;
}

export interface Scenario {
  readonly nodes: number;
  /** The message texts. Message n is at index n − 1. */
  readonly messages: readonly string[];
  readonly operations: readonly PlannedOperation[];
  readonly faults: readonly Fault[];
  readonly lastsNs: number;
}

/**
 * Reads a scenario file, or returns undefined if the file is not one. Throws a `UserError` for a scenario with an
 * invalid step.
 */
export async function readScenario(path: string): Promise<Scenario | undefined> {
  if (!/\.json$/i.test(path)) return undefined;
  const bytes = await readFile(path).catch(() => undefined);
  if (bytes === undefined) return undefined;
  let steps: unknown;
  try {
    steps = JSON.parse(decodeText(bytes, path));
  } catch {
    return undefined;
  }
  const isScenario = Array.isArray(steps) && steps.length > 0 && steps.every(isStep);
  return isScenario
    ? buildScenario((steps as Partial<ScenarioStep>[]).map(normalizeStep))
    : undefined;
}

function isStep(step: unknown): boolean {
  return typeof (step as Partial<ScenarioStep> | null)?.type === 'string';
}

/** Validates a step and fills in its defaults. Throws a `UserError` if a required field is missing. */
function normalizeStep(step: Partial<ScenarioStep>, at: number): ScenarioStep {
  const { type, id = 0, count = 0, ms = 0, message = '' } = step;
  const requiredFields = type === 'Start' ? ['id', 'count'] : type === 'Sleep' ? ['ms'] : ['id'];
  const [invalidField] = requiredFields.filter((name) => {
    const value = step[name as 'id'];
    return !Number.isSafeInteger(value) || (value as number) < 0;
  });
  const isKnownType = TYPES.includes(type as ScenarioStep['type']);
  const hasValidMessage = type !== 'Put' || typeof message === 'string';
  if (isKnownType && invalidField === undefined && hasValidMessage)
    return { type: type as ScenarioStep['type'], id, count, ms, message };
  const problem = isKnownType
    ? `needs ${invalidField === undefined ? 'a string as its message' : `a non-negative integer as its ${invalidField}`}`
    : `has the unknown type "${String(type)}"`;
  throw new UserError(
    `Step ${at + 1} of the scenario ${problem}.`,
    `Step types: ${TYPES.join(', ')}.`,
  );
}

function buildScenario(steps: readonly ScenarioStep[]): Scenario {
  const nodes = Math.max(1, ...steps.map(({ id, count }) => Math.max(id + 1, count)));
  const messages: string[] = [];
  const operations: PlannedOperation[] = [];
  /** The time in ns since which each stopped server has been down. All servers start out down. */
  const downSinceNs = new Map(Array.from({ length: nodes }, (_, id) => [id, 0]));
  const faults: Fault[] = [];
  const start = (id: number, atNs: number): void => {
    const sinceNs = downSinceNs.get(id);
    downSinceNs.delete(id);
    if (sinceNs !== undefined && atNs > sinceNs)
      faults.push(killFault(faults.length + 1, id, sinceNs, atNs));
  };
  let atNs = 0;
  for (const { type, id, ms, message } of steps) {
    if (type === 'Start') start(id, atNs);
    else if (type === 'Crash') downSinceNs.set(id, downSinceNs.get(id) ?? atNs);
    else if (type === 'Get') operations.push({ client: id, atNs, f: 'read', key: 0, value: null });
    else if (type === 'Put')
      operations.push({ client: id, atNs, f: 'append', key: 0, value: messages.push(message) });
    // The initial Start steps all happen at time 0.
    atNs += type === 'Sleep' ? ms * 1e6 : type === 'Start' && operations.length === 0 ? 0 : STEP_NS;
  }
  for (const id of [...downSinceNs.keys()]) start(id, atNs);
  return { nodes, messages, operations, faults, lastsNs: atNs };
}

function killFault(id: number, node: number, atNs: number, toNs: number): Fault {
  const scope = { nodes: [nodeName(node)], links: [], params: {} };
  return { ...ON_SCHEDULE, id, kind: 'kill', shape: 'one', atNs, forNs: toNs - atNs, ...scope };
}

/** Builds the test plan that executes exactly the steps of a scenario file. */
export function scenarioPlan(
  { nodes, operations, faults, lastsNs }: Scenario,
  setup: TestSetup,
): Plan {
  const plan = makePlan({ ...setup.request, nodes, concurrency: '1n', keys: 1 }, 1, setup.context);
  const { timeLimitMs } = plan;
  return {
    ...plan,
    ops: operations.length,
    operations,
    faults,
    nemesis: [],
    timeLimitMs: timeLimitMs + Math.ceil(lastsNs / 1e6),
  };
}

/** The result of a `Get` step, as message texts from the file. */
export interface ScenarioRead {
  readonly node: string;
  readonly atMs: number;
  readonly messages: readonly string[];
}

export function scenarioReads(
  { messages, operations }: Scenario,
  events: readonly HistoryEvent[],
): readonly ScenarioRead[] {
  const reads = events.filter(({ f }) => f === 'read');
  const getCount = operations.filter(({ f }) => f === 'read').length;
  // Keep only the scenario's own reads, which precede the final reads that every run performs.
  const invocations = new Set(reads.filter(({ type }) => type === 'invoke').slice(0, getCount));
  return [...invocations].flatMap((invoke) => {
    const completion = reads.find((e) => e.process === invoke.process && e.index > invoke.index);
    if (completion?.type !== 'ok') return [];
    const messageTexts = (completion.value as readonly number[]).map(
      (element) => messages[element - 1] ?? '',
    );
    return [
      {
        node: completion.node ?? '',
        atMs: Math.round(completion.time / 1e6),
        messages: messageTexts,
      },
    ];
  });
}
