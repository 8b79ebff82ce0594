/** Turns the flags of `hermes bench` into a plan of what to measure. */
import { UserError } from '../../base/user-error.ts';
import type { BenchPlan } from '../../bench/bench.ts';
import { type FiguresPlan, MOST_REPLICAS } from '../../bench/figures.ts';
import { foreignSubject } from '../../bench/foreign-subject.ts';
import { protocolSubject, type Subject } from '../../bench/subject.ts';
import type { Load } from '../../bench/turn.ts';
import { coresOf, loadsOf, recordedMix } from './bench-loads.ts';
import { numbers, words } from './flag-lists.ts';
import type { BenchFlags } from './flags.ts';

const MOST_NODES = 15;

/** Builds the plan. Throws a `UserError` if the flags ask for something unsupported. */
export async function benchPlanOf(flags: BenchFlags): Promise<BenchPlan> {
  const subjects = [...ownSubjects(flags), ...(await foreignSubjects(flags))];
  const nodes = numbers('nodes', flags.nodes ?? '5', 1, MOST_NODES);
  const cores = coresOf(flags, subjects.length * nodes.length > 1, Math.max(...nodes));
  const recorded = flags.trace === undefined ? undefined : await recordedMix(flags, flags.trace);
  const loads = loadsOf(flags, cores, recorded?.mix);
  for (const subject of subjects) expectServes(subject, loads, recorded?.largest);
  return { subjects, nodes, loads, rounds: roundsOf(flags) };
}

/**
 * The protocols of the paper. ZAB appears twice: with stale local reads, as in the paper, and with linearizable reads.
 */
const OF_THE_PAPER = 'hermes,craq,zab:local,zab';
/** The flags whose values `--figures` varies. */
const VARIED = 'nodes writes rmws ycsb trace key-dist rate crash'.split(
  ' ',
) as (keyof BenchFlags)[];

export async function figuresPlanOf(flags: BenchFlags): Promise<FiguresPlan> {
  const fixed = VARIED.find((flag) => flags[flag] !== undefined);
  if (fixed !== undefined)
    throw new UserError(
      `--figures cannot be combined with --${fixed}, which it varies itself.`,
      'Remove one of the two flags.',
    );
  const subjects = ownSubjects({ ...flags, protocol: flags.protocol ?? OF_THE_PAPER });
  const others = await foreignSubjects(flags);
  const [load] = loadsOf(flags, coresOf(flags, true, MOST_REPLICAS)) as readonly [Load];
  return { subjects, others, load, rounds: roundsOf(flags) };
}

function roundsOf({ rounds, quick }: BenchFlags): number {
  return rounds ?? (quick === true ? 3 : 5);
}

/** Returns the sync settings to measure, from `--sync` or else from the defaults. */
function waysOf({ sync }: BenchFlags, usual: readonly boolean[]): readonly boolean[] {
  return sync === undefined ? usual : sync === 'both' ? [true, false] : [sync === 'on'];
}

/** Returns the built-in protocols to measure. They do not sync to disk by default. */
function ownSubjects(flags: BenchFlags): readonly Subject[] {
  const names = flags.protocol ?? (flags.target === undefined ? 'hermes' : '');
  const all = words(names).flatMap((name) =>
    waysOf(flags, [false]).map((synced) => protocolSubject(name, synced)),
  );
  // Syncing makes no difference to a protocol without a log, so it is measured once.
  const key = ({ name, durability }: Subject): string => `${name} ${durability}`;
  return all.filter((one, i) => all.findIndex((each) => key(each) === key(one)) === i);
}

/** Returns the third-party stores to measure, by default both with and without syncing to disk. */
function foreignSubjects(flags: BenchFlags): Promise<readonly Subject[]> {
  return Promise.all(
    words(flags.target ?? '').flatMap((name) =>
      waysOf(flags, [true, false]).map((synced) => foreignSubject(name, synced)),
    ),
  );
}

function expectServes({ name, rmws, speech }: Subject, loads: readonly Load[], largest = 0): void {
  if (!rmws && loads.some(({ mix }) => mix.rmws > 0))
    throw new UserError(
      `${name} does not support atomic read-modify-writes.`,
      'Remove it from the benchmark, or use only reads and writes.',
    );
  const { type } = speech(1);
  if (type === 'zookeeper' && loads.some(({ mix }) => mix.chosen === 'latest'))
    throw new UserError(
      'hermes bench cannot add keys to ZooKeeper during a measurement.',
      'Remove it from the benchmark, or choose another --key-dist.',
    );
  const most = Math.max(
    ...loads.map(({ mix, depth }) => (Math.max(largest, mix.valueBytes) + 64) * depth),
  );
  if (type === 'etcd' && most > 48 * 1024)
    throw new UserError(
      'The etcd client supports at most 48 KB in flight per connection.',
      'Choose a smaller --value-size or --pipeline.',
    );
}
