/** The explorer's model of the Hermes data path. The environment takes the place of the membership service. */
import type { NodeId } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import { boundedModel } from '../model/bounded-model.ts';
import type { Bounds } from '../model/bounds.ts';
import { clientRequests, modelKeys } from '../model/clients.ts';
import type { Abstraction, Model } from '../model/model.ts';
import { type ViewsState, forgetProgress, viewsEnvironment } from '../model/views.ts';
import type { ScriptedCommand } from '../scripted-membership.ts';
import type { HermesGhost } from './ghost.ts';
import type { HermesMessage } from './messages.ts';
import { hermesDataPath } from './data-path.ts';
import type { ReplicaState } from './replica.ts';
import { compareTs } from './timestamp.ts';

type State = ReplicaState<undefined>;

/** The extensions multiply the number of states, so a configuration enables those that it examines. */
const BASIC_OPTIONS = {
  x1: false,
  x3: false,
  x5: false,
  retry: false,
  batchRmws: false,
  batchWrites: false,
  turns: false,
};

/**
 * Builds the model checker's model of Hermes. Throws a `UserError` if the bounds include reads, because the model
 * already reads every key after every step.
 */
export function hermesModel(
  bounds: Bounds,
): Model<State, HermesMessage, ScriptedCommand, HermesGhost, ViewsState> {
  if (bounds.reads.some((count) => count > 0))
    throw new UserError(
      'Hermes reads are local, so the explorer already reads every key at every node after each step.',
      'Omit --reads.',
    );
  const updates = clientRequests(bounds);
  // If replays may start at any time, eager replays after a view change add no behaviour, so they are disabled.
  const eagerReplays = bounds.replays === 'any' ? 0 : 64;
  const options = { ...BASIC_OPTIONS, eagerReplays, ...bounds.options };
  return {
    ...boundedModel(hermesDataPath, { ...bounds, options }, updates),
    environment: viewsEnvironment<State>(bounds, updates, {
      inspect: ({ core }) => ({
        self: core.self,
        epoch: (core.installed ?? core.recovery)?.view.epoch ?? 0,
        copied: core.transfer?.done === true,
        log: core.log,
        hold: core.hold,
      }),
      // Only queued requests are batched or wait for their turn.
      atOnce: !options.batchRmws && !options.turns,
      promoteEarly: bounds.bugs.includes('promote-early'),
    }),
    timer: (name) =>
      /^(replay|retry) /.test(name) ? 'free' : bounds.resends > 0 ? 'charged' : 'never',
    probes: modelKeys(bounds).map((key) => ({ f: 'get', key })),
    probesWait: bounds.replays === 'any',
    abstraction: buildAbstraction(bounds),
    symmetricGroups: bounds.symmetry ? symmetricNodes(bounds) : [],
  };
}

/** The bugs that let a message with an old epoch or timestamp have an effect. */
const STALE_MESSAGE_BUGS = [
  'epoch-not-checked',
  'chunk-from-old-epoch',
  'no-incarnation',
  'ack-any-timestamp',
  'val-any-timestamp',
  'no-tie-break',
];

/**
 * Returns whether a message can no longer have an effect. A node's epoch only grows, as do its timestamps within an epoch, and a validated
 * timestamp is never invalidated.
 */
function isObsolete(m: HermesMessage, { core }: State): boolean {
  if (m.epoch < (core.installed?.view.epoch ?? 0)) return true;
  if (m.kind !== 'ACK' && m.kind !== 'VAL') return false;
  if (m.kind === 'ACK' && m.claim !== undefined) return false;
  const keyRecord = core.keys.get(m.key);
  if (keyRecord === undefined || m.epoch !== core.installed?.view.epoch) return false;
  if (keyRecord.pend !== undefined && compareTs(m.ts, keyRecord.pend.ts) === 0) return false;
  const isRetained = keyRecord.waiting?.superseded.some(({ ts }) => compareTs(ts, m.ts) === 0);
  if (m.kind === 'VAL' && isRetained === true) return false;
  const order = compareTs(m.ts, keyRecord.ts);
  return order < 0 || (order === 0 && keyRecord.state === 'V');
}

function buildAbstraction(bounds: Bounds): Abstraction<State, HermesMessage> {
  const ignoresStaleMessages = !bounds.bugs.some((bug) => STALE_MESSAGE_BUGS.includes(bug));
  return {
    normalize({ core }) {
      forgetProgress(core);
      // A `set` network can deliver a deferred message again at any time, and its copies would accumulate without limit.
      if (bounds.network === 'set')
        for (const group of core.groups?.open ?? []) group.deferred = [];
      for (const rec of core.keys.values()) {
        // Only eager replays use the last writer, and the retransmission count affects only timeouts.
        if (bounds.replays === 'any') rec.lastWriter = core.self;
        if (rec.pend !== undefined) rec.pend.resent = 0;
      }
    },
    ...(ignoresStaleMessages && { isObsolete }),
    // A retransmitted INV subsumes the original: it has the same effect, and may also make the receiver send back a
    // newer update.
    subsumedBy: (m) => (m.kind === 'INV' && !m.re ? { ...m, re: true } : undefined),
  };
}

/** Returns the nodes that issue no updates. They differ only by id and are therefore symmetric. */
function symmetricNodes(bounds: Bounds): readonly (readonly NodeId[])[] {
  // Nodes are not symmetric if they restart, because a joining node chooses its source by position, or with the bug
  // `replay-new-timestamp`, because every node then generates timestamps.
  if (bounds.restarts > 0 || bounds.bugs.includes('replay-new-timestamp')) return [];
  const members = Array.from({ length: bounds.nodes }, (_, id) => id);
  const updates = [bounds.writes, bounds.rmws, bounds.deletes, bounds.pipelines];
  const passiveNodes = members.filter((id) => updates.every((counts) => !counts[id]));
  return passiveNodes.length > 1 ? [passiveNodes] : [];
}
