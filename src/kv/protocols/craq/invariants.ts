/** The invariants of CRAQ and the ghost state that they need. */
import { nodeName } from '../../../base/node-name.ts';
import type { Key } from '../../../base/operation.ts';
import { sameBytes } from '../../../base/memory.ts';
import { newestVersionGhost, plainGhost } from '../ghosts.ts';
import type { GlobalState, InvariantTriggers } from '../machine.ts';
import type { View } from '../membership.ts';
import { M8_EXPLANATION } from '../membership/invariants.ts';
import { SYNCED_LOG_EXPLANATION, checkSyncedLogs } from '../synced-logs.ts';
import { isStaleKey } from './stale-keys.ts';
import { type Core, cleanVersion, newCore, newestVersion } from './state.ts';
import { CRAQ_STORAGE } from './storage.ts';
import { type Version, compareVersions, formatKeyVersion, type VersionedValue } from './version.ts';

export interface CraqGhost {
  /** The newest version that has been clean on any node, for each key. */
  readonly clean: Map<Key, Version>;
  /** Describes the first query that a tail accepted without waiting for the newest of these versions. */
  staleQuery: string | null;
  /** The latest view that any node has installed or been removed by. */
  view: View | null;
}

type CraqWorld = GlobalState<{ readonly core: Core }, unknown, CraqGhost>;
type CraqInvariant = (world: CraqWorld) => string | undefined;

const CLEAN_GHOST = newestVersionGhost('clean', compareVersions);

export const CRAQ_GHOST = plainGhost<CraqGhost>(
  () => ({ clean: CLEAN_GHOST.init(), staleQuery: null, view: null }),
  (ghost, node, event) => {
    CLEAN_GHOST.on(ghost.clean, node, event);
    if (event.type === 'install' || event.type === 'leave') {
      const { view } = event.detail as { readonly view: View };
      if (view.epoch >= (ghost.view?.epoch ?? 0)) ghost.view = view;
    }
    if (event.type !== 'query') return;
    const version = event.detail as Version;
    const newest = ghost.clean.get(event.key as Key);
    if (newest !== undefined && compareVersions(version, newest) < 0)
      ghost.staleQuery ??= `${nodeName(node)} reports ${event.key} ${formatKeyVersion(version)} although ${formatKeyVersion(newest)} was clean`;
  },
);

export const CRAQ_INVARIANTS: Readonly<Record<string, CraqInvariant>> = {
  'one-value': forEachKey(checkOneValue),
  'chain-order': forEachKey(checkChainOrder),
  'nobody-behind': forEachKey(checkNoStaleNode),
  'current-tail': ({ ghost }) => ghost.staleQuery ?? undefined,
  'synced-log': checkSyncedLogs<Core, CraqGhost, Version>({
    create: newCore,
    storage: CRAQ_STORAGE,
    findView: ({ view }) => view ?? undefined,
    listKeys: ({ clean }) => clean.keys(),
    findRequired: ({ ghost }, key) => ghost.clean.get(key),
    describeIfMissing,
  }),
};

/** These frequent membership events change no key, view or lease of the node, so they need no check. */
export const CRAQ_TRIGGERS: InvariantTriggers = {
  events: { grant: [], suspect: [], lapse: [] },
  keyless: [],
};

function forEachKey(
  check: (world: CraqWorld, cores: readonly Core[], key: Key) => string | undefined,
): CraqInvariant {
  return (world) => {
    const cores = world.nodes.map(({ core }) => core);
    for (const key of world.changes?.keys ?? listKeys(cores)) {
      // What a node has recovered from its log counts only once it has been reconciled.
      const current = cores.filter((s) => s.chain !== undefined && !isStaleKey(s, key));
      const violation = check(world, current, key);
      if (violation !== undefined) return violation;
    }
    return undefined;
  };
}

function listKeys(cores: readonly Core[]): Set<Key> {
  const keys = new Set<Key>();
  for (const { store } of cores) for (const key of store.keys()) keys.add(key);
  return keys;
}

/** Checks that a version identifies a single value. */
function checkOneValue(_world: CraqWorld, cores: readonly Core[], key: Key): string | undefined {
  const distinct: VersionedValue[] = [];
  const conflicts = (stored: VersionedValue): boolean => {
    const first = distinct.find(({ version }) => compareVersions(version, stored.version) === 0);
    if (first === undefined) distinct.push(stored);
    return first !== undefined && !sameBytes(first.value, stored.value);
  };
  for (const s of cores) {
    const clean = cleanVersion(s, key);
    const conflict = conflicts(clean) ? clean : s.dirty.get(key)?.updates.find(conflicts);
    if (conflict !== undefined)
      return `${key} ${formatKeyVersion(conflict.version)} has two values`;
  }
  return undefined;
}

/** Checks that a node's predecessor has every version that the node has, or a newer one, once its copy is confirmed. */
function checkChainOrder(_world: CraqWorld, cores: readonly Core[], key: Key): string | undefined {
  for (const s of cores) {
    const predecessor = cores.find(
      ({ self, chain }) =>
        s.chain !== undefined &&
        self.id === s.chain.before &&
        chain?.view.epoch === s.chain.view.epoch,
    );
    if (predecessor === undefined || predecessor.unconfirmed.has(key)) continue;
    const ownVersion = newestVersion(s, key).version;
    const predecessorVersion = newestVersion(predecessor, key).version;
    if (compareVersions(ownVersion, predecessorVersion) > 0)
      return `${nodeName(s.self.id)} has ${key} ${formatKeyVersion(ownVersion)}, but its predecessor ${nodeName(predecessor.self.id)} has only ${formatKeyVersion(predecessorVersion)}`;
  }
  return undefined;
}

/** Checks that no serving node treats a version as clean and current after a newer one has been clean anywhere. */
function checkNoStaleNode(world: CraqWorld, cores: readonly Core[], key: Key): string | undefined {
  const newest = world.ghost.clean.get(key);
  if (newest === undefined) return undefined;
  const staleNode = cores.find(
    (s) =>
      s.chain?.full === true &&
      s.unconfirmed.size === 0 &&
      world.trueUs(s.self.id, s.leaseUntilUs) > world.atUs &&
      !s.dirty.has(key) &&
      compareVersions(cleanVersion(s, key).version, newest) < 0,
  );
  return (
    staleNode &&
    `${nodeName(staleNode.self.id)} serves ${key} ${formatKeyVersion(cleanVersion(staleNode, key).version)} although ${formatKeyVersion(newest)} was clean`
  );
}

function describeIfMissing(_: CraqGhost, s: Core, key: Key, required: Version): string | undefined {
  const held = [newestVersion(s, key), ...(s.unconfirmed.get(key)?.updates ?? [])];
  const isHeld = held.some(({ version }) => compareVersions(version, required) >= 0);
  return isHeld ? undefined : formatKeyVersion(required);
}

/** A plain-language explanation of each invariant violation. */
export const CRAQ_EXPLANATIONS: Readonly<Record<string, string>> = {
  'one-value': 'the same write has two different values',
  'chain-order': 'a node has a write that its predecessor lacks, so the write may be lost',
  'nobody-behind': 'a node would return a value older than a committed one',
  'current-tail': 'a tail responds to a version query with a version older than a committed one',
  'synced-log': SYNCED_LOG_EXPLANATION,
  M8: M8_EXPLANATION,
};
