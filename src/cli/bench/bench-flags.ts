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

/** Throws a `UserError` on what cannot be measured. */
export async function benchPlanOf(flags: BenchFlags): Promise<BenchPlan> {
  const subjects = [...ownSubjects(flags), ...(await foreignSubjects(flags))];
  const nodes = numbers('nodes', flags.nodes ?? '5', 1, MOST_NODES);
  const cores = coresOf(flags, subjects.length * nodes.length > 1, Math.max(...nodes));
  const recorded = flags.trace === undefined ? undefined : await recordedMix(flags, flags.trace);
  const loads = loadsOf(flags, cores, recorded?.mix);
  for (const subject of subjects) expectServes(subject, loads, recorded?.largest);
  return { subjects, nodes, loads, rounds: roundsOf(flags) };
}

/** The protocols of the paper. ZAB twice: with reads that may be old, as in the paper, and with linearizable ones. */
const OF_THE_PAPER = 'hermes,craq,zab:local,zab';
/** Flags whose values `--figures` varies itself. */
const VARIED = 'nodes writes rmws ycsb trace key-dist rate crash'.split(
  ' ',
) as (keyof BenchFlags)[];

export async function figuresPlanOf(flags: BenchFlags): Promise<FiguresPlan> {
  const fixed = VARIED.find((flag) => flags[flag] !== undefined);
  if (fixed !== undefined)
    throw new UserError(`--figures varies --${fixed} itself.`, 'Leave one of them out.');
  const subjects = ownSubjects({ ...flags, protocol: flags.protocol ?? OF_THE_PAPER });
  const others = await foreignSubjects(flags);
  const [load] = loadsOf(flags, coresOf(flags, true, MOST_REPLICAS)) as readonly [Load];
  return { subjects, others, load, rounds: roundsOf(flags) };
}

function roundsOf({ rounds, quick }: BenchFlags): number {
  return rounds ?? (quick === true ? 3 : 5);
}

/** Whether stores wait for the disk: as `--sync` says, else `usual`. */
function waysOf({ sync }: BenchFlags, usual: readonly boolean[]): readonly boolean[] {
  return sync === undefined ? usual : sync === 'both' ? [true, false] : [sync === 'on'];
}

/** Our own protocols; they wait for the disk only if that is asked for. */
function ownSubjects(flags: BenchFlags): readonly Subject[] {
  const names = flags.protocol ?? (flags.target === undefined ? 'hermes' : '');
  const all = words(names).flatMap((name) =>
    waysOf(flags, [false]).map((synced) => protocolSubject(name, synced)),
  );
  // A protocol without a log has one way only, and is measured once.
  const key = ({ name, durability }: Subject): string => `${name} ${durability}`;
  return all.filter((one, i) => all.findIndex((each) => key(each) === key(one)) === i);
}

/** Stores of others, both as they are shipped and without waiting for the disk. */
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
      `${name} has no read-modify-writes in one step.`,
      'Leave it out, or ask for reads and writes alone.',
    );
  const { type } = speech(1);
  if (type === 'zookeeper' && loads.some(({ mix }) => mix.chosen === 'latest'))
    throw new UserError(
      'hermes bench adds no keys to ZooKeeper while it measures.',
      'Leave it out, or choose another --key-dist.',
    );
  const most = Math.max(
    ...loads.map(({ mix, depth }) => (Math.max(largest, mix.valueBytes) + 64) * depth),
  );
  if (type === 'etcd' && most > 48 * 1024)
    throw new UserError(
      'etcd takes 48 KB at a time from one client.',
      'Choose a smaller --value-size or --pipeline.',
    );
}
