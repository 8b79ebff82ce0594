/**
 * The complete Hermes protocol: the data path combined with the Paxos-based reliable membership, which provides views,
 * leases and rejoining.
 */
import { DURABLE_VIEWS, type DataRecord, defineLogOptions } from '../data-log.ts';
import type { Protocol } from '../protocol.ts';
import { composeReplica } from '../replica.ts';
import type { AcceptorRecord } from '../membership/codec.ts';
import type { MembershipMessage } from '../membership/messages.ts';
import { reliableMembership } from '../membership/reliable-membership.ts';
import type { MembershipCommand, MembershipState } from '../membership/state.ts';
import { MEMBERSHIP_OPTIONS } from '../membership/timing.ts';
import { withMembership } from '../membership/with-membership.ts';
import { HERMES_BUGS } from './bugs.ts';
import { COMMON } from './common.ts';
import { hermesDataPath } from './data-path.ts';
import { hermesCodec } from './codec.ts';
import { PUBLISHED } from './findings.ts';
import type { HermesGhost } from './ghost.ts';
import { type HermesMessage, formatMessage } from './messages.ts';
import { MEMBERSHIP_BUGS } from './membership-bugs.ts';
import type { Model, Models } from '../model/model.ts';
import { hermesModel } from './model.ts';
import { parseTlaBounds, tlaModel } from './tla/tla-model.ts';
import { HERMES_SCRIPT } from './script-dialect.ts';
import { type ReplicaState, HERMES_DATA } from './replica.ts';

/** The explorer's models of Hermes: its data path and the published TLA+ specifications. */
const HERMES_MODELS: Models = {
  of: (bounds) => hermesModel(bounds) as Model,
  named(name, bugs) {
    const bounds = parseTlaBounds(name);
    if (bounds === undefined) return undefined;
    const suffix = bounds.rmws ? ', with read-modify-writes' : '';
    return {
      model: tlaModel({ ...bounds, bugs }) as Model,
      about: `${name}: the published TLA+ specification${suffix}`,
    };
  },
};

export const hermes: Protocol<
  ReplicaState<MembershipState>,
  HermesMessage | MembershipMessage,
  AcceptorRecord | DataRecord,
  MembershipCommand,
  HermesGhost
> = {
  ...COMMON,
  ...withMembership(hermesCodec, formatMessage),
  name: 'hermes',
  revision: 10,
  options: { ...COMMON.options, ...MEMBERSHIP_OPTIONS, ...defineLogOptions(9, true) },
  survives: DURABLE_VIEWS,
  about: 'any replica serves reads and writes (ASPLOS 2020)',
  machine: composeReplica(HERMES_DATA, reliableMembership, true),
  bugs: [...HERMES_BUGS, ...MEMBERSHIP_BUGS],
  published: PUBLISHED,
  healthyDiskCommand: { f: 'disk-is-healthy' },
  script: HERMES_SCRIPT,
  models: HERMES_MODELS,
  dataPath: hermesDataPath,
};
