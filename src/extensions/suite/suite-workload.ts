/** Generates the commands that run under faults. An operation's `f` is the command's name, and its value the service. */
import { fromKeys } from '../../base/from-keys.ts';
import type { Op } from '../../base/operation.ts';
import { pickWeighted, type Random } from '../../base/random.ts';
import { type CommandKind, SUITE } from '../../checkers/suite/suite-events.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import type { Command, Template } from './template.ts';
import type { OwnLoad } from '../../runner/run/run-extension.ts';

export const COMMAND_CONCURRENCY = 4;
/** Starting a command takes the engine about a tenth of a second of processor time. */
export const COMMANDS_PER_SECOND = 10;

/** Some runs are dominated by one driver and almost lack another, which reaches states that an even mix does not. */
const WEIGHTS = [1, 4, 16];

/** The workload as planning sees it. Its commands are known only once the services run. */
export const SUITE_WORKLOAD: Workload = {
  name: SUITE,
  needs: [],
  checks: [],
  mix: {},
  defaults: { keys: 1, opsPerKey: 0, concurrency: COMMAND_CONCURRENCY },
  init: () => undefined,
  next: () => 'wait',
  final: () => [],
};

/** Returns whether a command may start beside the running ones. A driver that is not parallel excludes all others. */
export function canStart(kind: CommandKind, running: readonly Pick<Command, 'kind'>[]): boolean {
  const drivers = running.filter((each) => each.kind !== 'anytime');
  if (kind === 'anytime' || drivers.length === 0) return true;
  return kind === 'parallel_driver' && drivers.every((each) => each.kind === kind);
}

/** `listRunning` returns the commands in flight. */
export function createGenerator(
  { drivers, anytime }: Template,
  random: Random,
  listRunning: () => readonly Command[],
): OwnLoad['next'] {
  const upcoming = drawDrivers(drivers, random);
  let driver = upcoming.next().value;
  let id = 0;
  let checks = 0;
  const toOperation = ({ name, service }: Command): Op => ({
    f: name,
    key: 0,
    value: service,
    id: ++id,
  });
  return ({ threads = 1, random: source }) => {
    const running = listRunning();
    const isDriverDue = driver !== undefined && canStart(driver.kind, running);
    // Checks get at most half of the clients, so that slow ones cannot starve the drivers.
    const limit = drivers.length === 0 ? threads : threads / 2;
    const mayCheck =
      anytime.length > 0 && running.filter(({ kind }) => kind === 'anytime').length < limit;
    // Each check takes precedence once, because slow drivers might otherwise hold every client until the end.
    const isCheckDue = (): boolean => id > 0 && (checks < anytime.length || source.chance(1, 4));
    if (mayCheck && (!isDriverDue || isCheckDue()))
      return toOperation(anytime[checks++ % anytime.length] as Command);
    if (driver === undefined && drivers.length > 0 && anytime.length === 0) return 'done';
    if (!isDriverDue) return 'wait';
    const operation = toOperation(driver as Command);
    driver = upcoming.next().value;
    return operation;
  };
}

/** Yields every driver once, so that a short run omits none, and then draws them by weight. */
function* drawDrivers(drivers: readonly Command[], random: Random): Generator<Command, undefined> {
  yield* drivers;
  const byName = Map.groupBy(drivers, ({ name }) => name);
  const names = [...byName.keys()];
  const weights = fromKeys(names, () => random.pick(WEIGHTS));
  while (drivers.some(({ kind }) => kind !== 'singleton_driver'))
    yield random.pick(byName.get(pickWeighted(random, weights, names) as string) as Command[]);
}
