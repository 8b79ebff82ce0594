/** The options of Hermes: the paper's optimisations (o1 to o3), our extensions (x1 to x5) and limits. */
import { BATCH_BYTES } from '../batching.ts';
import type { Config } from '../machine.ts';

export const HERMES_OPTIONS = {
  o1: { default: true, about: 'omit the VAL for a write that was superseded before it completed' },
  o2: { default: true, about: 'use virtual ids to break ties between concurrent updates randomly' },
  o3: { default: false, about: 'followers broadcast ACKs and validate writes without a VAL' },
  x1: { default: true, about: 'a write may start on an Invalid key (the paper stalls it)' },
  x2: { default: false, about: 'a higher INV counts as an acknowledgement of a local write' },
  x3: {
    default: true,
    about: 'a Valid node responds to an INV for its current timestamp with VAL',
  },
  x4: { default: true, about: 'retransmit INVs only to members that have not acknowledged' },
  x5: {
    default: true,
    sinceRevision: 3,
    about: 'a waiting read may return a superseded version once it is validated; overrides o1',
  },
  coalesce: {
    default: true,
    about: 'coalesce adjacent queued writes into one update',
  },
  batchRmws: {
    default: true,
    sinceRevision: 2,
    about: 'combine adjacent queued read-modify-writes into one update',
  },
  batchWrites: {
    default: true,
    sinceRevision: 2,
    about: 'combine queued writes and read-modify-writes into one write',
  },
  turns: {
    default: true,
    sinceRevision: 2,
    about: 'nodes that compete for a key take turns instead of backing off',
  },
  closedGroups: {
    default: true,
    sinceRevision: 5,
    others: [],
    about: 'remember closed groups, so that a late message does not reopen them',
  },
  skipAbsent: {
    default: true,
    sinceRevision: 5,
    others: [],
    about: 'a removal from a key that was never written creates no record',
  },
  sweepBytes: {
    default: 4 * 1024 * 1024,
    sinceRevision: 7,
    others: [],
    about: 'size of the deleted keys that are purged after one second; 0 disables purges',
  },
  retry: { default: true, about: 'retry an aborted read-modify-write inside the replica' },
  maxAttempts: {
    default: 32,
    others: [2],
    isVariant: true,
    about: 'maximum number of attempts for a read-modify-write',
  },
  virtualIds: {
    default: 20,
    others: [1],
    about: 'number of virtual ids per node (o2); at least 1',
  },
  keyQueue: { default: 1024, about: 'maximum number of queued requests per key' },
  nodeQueue: { default: 65_536, about: 'maximum number of queued requests per node' },
  eagerReplays: {
    default: 64,
    others: [0, 1],
    isVariant: true,
    about: 'maximum number of concurrent replays after a view change; 0 disables them',
  },
  chunkKeys: {
    default: 512,
    others: [1],
    about: 'number of keys per state transfer chunk; at least 1',
  },
  batchBytes: { ...BATCH_BYTES, sinceRevision: 5 },
  suspectAfter: {
    default: 5,
    about: 'number of unacknowledged retransmissions before a trace marks a peer as suspected',
  },
  maxValueBytes: {
    default: 8 * 1024 * 1024,
    about: 'maximum size of a value that an append or a collection edit may produce',
  },
} as const;

type Name = keyof typeof HERMES_OPTIONS;

export type HermesOptions = {
  readonly [K in Name]: (typeof HERMES_OPTIONS)[K]['default'] extends boolean ? boolean : number;
};

/** Returns the options of a configuration, with defaults filled in. */
export function resolveOptions(config: Config): HermesOptions {
  const entries = Object.entries(HERMES_OPTIONS).map(([name, option]) => [
    name,
    config.options[name] ?? option.default,
  ]);
  const options = Object.fromEntries(entries) as HermesOptions;
  return {
    ...options,
    // An empty chunk does not advance the cursor, so the joining node would request it again forever.
    chunkKeys: Math.max(1, options.chunkKeys),
    virtualIds: Math.max(1, options.virtualIds),
  };
}
