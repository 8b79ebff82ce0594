/** What must hold of a chain at every moment, and what has to be remembered for it. */
import { nodeName } from '../../../base/node-name.ts';
import type { Key } from '../../../base/operation.ts';
import { sameBytes } from '../../../base/memory.ts';
import { newestBy } from '../ghosts.ts';
import type { GlobalState } from '../machine.ts';
import { type Core, cleanOf, newestOf } from './state.ts';
import { type Version, compareVersions, printVersion, type Held } from './version.ts';

/** By key: the newest version that was clean anywhere. */
export type CraqGhost = Map<Key, Version>;

type CraqWorld = GlobalState<{ readonly core: Core }, unknown, CraqGhost>;
type Law = (world: CraqWorld) => string | undefined;

export const CRAQ_GHOST = newestBy('clean', compareVersions);

export const CRAQ_INVARIANTS: Readonly<Record<string, Law>> = {
  'one-value': forEachKey(oneValue),
  'chain-order': forEachKey(chainOrder),
  'nobody-behind': forEachKey(nobodyBehind),
};

function forEachKey(
  law: (world: CraqWorld, cores: readonly Core[], key: Key) => string | undefined,
): Law {
  return (world) => {
    const cores = world.nodes.map(({ core }) => core);
    const all = (): Set<Key> => new Set(cores.flatMap(({ store }) => [...store.keys()]));
    for (const key of world.lately?.keys ?? all()) {
      const wrong = law(world, cores, key);
      if (wrong !== undefined) return wrong;
    }
    return undefined;
  };
}

/** One version never stands for two values. */
function oneValue(_world: CraqWorld, cores: readonly Core[], key: Key): string | undefined {
  const known = new Map<string, Held>();
  for (const s of cores)
    for (const held of [cleanOf(s, key), ...(s.dirty.get(key)?.updates ?? [])]) {
      const name = printVersion(held.version);
      const other = known.get(name);
      if (other !== undefined && !sameBytes(other.value, held.value))
        return `${key} ${name} has two values`;
      known.set(name, held);
    }
  return undefined;
}

/** Whatever a node has, all that stand before it in the chain have, or what is newer. */
function chainOrder(_world: CraqWorld, cores: readonly Core[], key: Key): string | undefined {
  for (const s of cores) {
    const before = cores.find(
      ({ self, chain }) =>
        s.chain !== undefined &&
        self.id === s.chain.before &&
        chain?.view.epoch === s.chain.view.epoch,
    );
    if (before === undefined) continue;
    const [here, there] = [newestOf(s, key).version, newestOf(before, key).version];
    if (compareVersions(here, there) > 0)
      return `${nodeName(s.self.id)} has ${key} ${printVersion(here)}, and ${nodeName(before.self.id)} before it only ${printVersion(there)}`;
  }
  return undefined;
}

/** What was clean once, no node that serves takes an older version for clean and newest. */
function nobodyBehind(world: CraqWorld, cores: readonly Core[], key: Key): string | undefined {
  const newest = world.ghost.get(key);
  if (newest === undefined) return undefined;
  const late = cores.find(
    (s) =>
      s.chain?.full === true &&
      world.trueUs(s.self.id, s.leaseUntilUs) > world.atUs &&
      !s.dirty.has(key) &&
      compareVersions(cleanOf(s, key).version, newest) < 0,
  );
  return (
    late &&
    `${nodeName(late.self.id)} serves ${key} ${printVersion(cleanOf(late, key).version)}, though ${printVersion(newest)} was clean`
  );
}

/** What it means for people that they do not hold. */
export const CRAQ_MEANINGS: Readonly<Record<string, string>> = {
  'one-value': 'one and the same write has two different values',
  'chain-order':
    'a node has a write that one before it in the chain has not, so that it may get lost',
  'nobody-behind': 'a node would answer with an older value than one that was finished',
};
