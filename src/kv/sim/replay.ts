/** Replays a list of steps, skipping those that no longer apply. */
import type { History } from '../../history/event.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { Step } from './step.ts';
import type { Failure, Watcher } from './watcher.ts';
import { World, type WorldOptions } from './world.ts';
import type { WorldConfig } from './world-config.ts';

/** Checks a history. Returns a description of the anomaly, or undefined if it is valid. */
export type HistoryCheck = (history: History, world: World) => string | undefined;

export interface ReplayOptions extends WorldOptions {
  readonly checkHistory?: HistoryCheck;
  /** Heals all faults and checks liveness. It is used if `settle` is true. */
  readonly quiesce?: (world: World) => void;
  /** Whether to let the cluster quiesce before checking the history. The default is false. */
  readonly settle?: boolean;
  readonly watcher?: Watcher;
  /** Called after each step that was applied. */
  readonly onStep?: (step: Step, world: World) => void;
}

export interface Replay {
  readonly world: World;
  readonly failure: Failure | undefined;
  /** The steps that were applied, up to the failure. */
  readonly applied: readonly Step[];
}

/** Replays steps in a new simulated cluster. The same steps always produce the same state. */
export function replay(
  protocol: Protocol,
  config: WorldConfig,
  steps: readonly Step[],
  options: ReplayOptions = {},
): Replay {
  const world = new World(protocol, config, { ...options, record: false });
  if (options.watcher) world.watcher = options.watcher;
  const appliedSteps: Step[] = [];
  for (const step of steps) {
    if (world.failure) break;
    if (!applyStep(world, step)) continue;
    appliedSteps.push(step);
    options.onStep?.(step, world);
  }
  if (options.settle) options.quiesce?.(world);
  checkWorldHistory(world, options);
  return { world, failure: world.failure, applied: appliedSteps };
}

/**
 * Applies a recorded step with its time and id. If it does not apply, only the time advances and the result is false.
 */
export function applyStep(world: World, step: Step): boolean {
  const previousStepId = world.stepId;
  world.atUs = Math.max(world.atUs, step.atUs);
  world.stepId = step.id - 1;
  const wasApplied = executeStep(world, step);
  if (!wasApplied) world.stepId = previousStepId;
  return wasApplied;
}

function executeStep(world: World, step: Step): boolean {
  switch (step.do) {
    case 'request':
      return world.request(step.node, step.client, step.op, step.withinUs);
    case 'gone':
      return world.gone(step.request);
    case 'deliver': {
      const envelope = world.findInFlight(step);
      return envelope !== undefined && world.deliver(envelope, step.keep);
    }
    case 'drop': {
      const envelope = world.findInFlight(step);
      return envelope !== undefined && world.drop(envelope);
    }
    case 'timer': {
      const armed = world.hosts[step.node]?.timers.get(step.timer);
      return armed !== undefined && world.fire(armed);
    }
    case 'durable':
      return world.durable(step.node);
    case 'crash':
    case 'crash-synced':
      return world.crash(step.node, step.do === 'crash-synced');
    case 'restart':
    case 'restart-empty':
      return world.restart(step.node, step.do === 'restart-empty');
    case 'back-up':
      return world.backUp(step.node);
    case 'restore':
    case 'truncate':
      return world.damage(step) !== undefined;
    case 'admin':
      return world.admin(step.node, step.words);
    case 'add':
      return world.add();
    case 'clock':
      return world.clock(step.node, step.change, step.by);
  }
}

/** Checks the client history and records any anomaly as the simulation's failure. */
export function checkWorldHistory(
  world: World,
  options: Pick<ReplayOptions, 'checkHistory'>,
): void {
  const message = world.failure ? undefined : options.checkHistory?.(world.ledger.history(), world);
  if (message !== undefined)
    world.failure = { kind: 'history', name: 'history', message, step: world.stepId };
}
