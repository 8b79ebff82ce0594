/** Shared code for the Hermes property tests: scenario generation, history checking and failure reports. */
import type { Protocol } from '../protocols/protocol.ts';
import { checkHistory } from '../../checkers/check.ts';
import type { History } from '../../history/event.ts';
import { hermesDataPath } from '../protocols/hermes/data-path.ts';
import { findNonLinearizableKey } from './linearizable.case.ts';
import { drawScenario, type Scenario, type ScenarioLimits } from './scenario.case.ts';
import { installLatestView, withScript } from './scripted-views.case.ts';
import { formatAnnotatedRun } from './run-text.ts';
import { type FailingRun, shrink, type ShrinkOptions, type ShrunkRun } from './shrink.ts';
import { toReplayOptions, type Run, type RunOptions, simulate } from './simulate.case.ts';
import type { World } from './world.ts';
import type { KeyKind } from './world-config.ts';

/** The protocol options that are randomized for each seed. */
export const RANDOMIZED_OPTIONS = [
  'o1',
  'o2',
  'o3',
  'x1',
  'x3',
  'x4',
  'coalesce',
  'retry',
  'batchRmws',
  'batchWrites',
  'turns',
  'x5',
] as const;

/** Checks a history with both the production checkers and the test's reference search, which must agree. */
function checkBothWays(history: History, world: World): string | undefined {
  const second = findNonLinearizableKey(history);
  const first = findAnomaly(history, world.config.keys);
  if (first === UNDECIDED) return undefined;
  if (first !== undefined && second === undefined)
    return `the reference search accepts the history, but ${first}`;
  if (second !== undefined && first === undefined)
    return `the checkers accept the history, but ${second}`;
  return first;
}

/** Marks a history with too many concurrent operations to search. This is not a failure, but it must be rare. */
const UNDECIDED = 'undecided';
export const undecided = { histories: 0 };
/** The search limit, which corresponds to a few milliseconds. */
const LIMITS = { steps: 20_000 };

/** Returns the anomaly that the checkers find, if any. Each key type is checked separately with its own model. */
function findAnomaly(history: History, kinds: readonly KeyKind[]): string | undefined {
  for (const model of ['register', 'append-list'] as const) {
    const ofModel = (key: unknown): boolean =>
      (kinds[key as number] === 'list') === (model === 'append-list');
    const events = history.events.filter((event) => ofModel(event.key));
    const verdict = checkHistory(
      { ...history, events },
      { checkers: ['linearizable'], model, limits: LIMITS },
    );
    if (verdict.valid === false) return verdict.anomalies[0]?.why;
    if (verdict.valid !== 'unknown' || verdict.reason === 'nothing-to-check') continue;
    if (verdict.reason !== 'budget')
      return `the verdict of the checkers is unknown: ${verdict.why}`;
    undecided.histories++;
    return UNDECIDED;
  }
  return undefined;
}

export const OPTIONS: RunOptions = { checkHistory: checkBothWays };

/** The Hermes data path with a fixed view. */
export const FIXED: Protocol = hermesDataPath;

/** The Hermes data path with scripted view changes, and the options for checking its runs. */
export const SCRIPTED: Protocol = { ...withScript(hermesDataPath), name: 'hermes-scripted' };
export const SCRIPTED_OPTIONS: RunOptions = { ...OPTIONS, heal: installLatestView };

/** Generates a scenario with 3 or 5 nodes, random options and fixed membership. */
export function hermesScenario(seed: number, limits: ScenarioLimits = {}): Scenario {
  return drawScenario(seed, { drawnOptions: RANDOMIZED_OPTIONS, ...limits });
}

/** Reruns a scenario while recording its steps, and shrinks them. */
export function shrinkScenario(
  protocol: Protocol,
  scenario: Scenario,
  options: RunOptions & ShrinkOptions = OPTIONS,
): ShrunkRun {
  const { world, failure } = simulate(protocol, scenario, { ...options, record: true });
  if (!failure) throw new Error(`seed ${scenario.seed} did not fail again`);
  const run: FailingRun = { config: world.config, steps: world.steps, failure };
  return shrink(protocol, run, toReplayOptions(options));
}

/** Runs a scenario that must pass. If it fails, the error contains the shrunk steps. */
export function expectValidRun(
  protocol: Protocol,
  scenario: Scenario,
  options: RunOptions = OPTIONS,
): Run {
  const run = simulate(protocol, scenario, options);
  if (!run.failure) return run;
  const small = shrinkScenario(protocol, scenario, options);
  const text = formatAnnotatedRun(protocol, small.config, small.steps, toReplayOptions(options));
  throw new Error(`seed ${scenario.seed}: ${run.failure.message}\n${text}`);
}
