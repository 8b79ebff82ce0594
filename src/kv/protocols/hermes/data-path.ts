/**
 * The Hermes data path with scripted membership. The initial members remain members unless an admin command installs
 * another view.
 */
import { DATA_RECORDS, type DataRecord, defineLogOptions } from '../data-log.ts';
import type { Protocol } from '../protocol.ts';
import { composeReplica } from '../replica.ts';
import { scriptedMembership, type ScriptedCommand } from '../scripted-membership.ts';
import { HERMES_BUGS } from './bugs.ts';
import { hermesCodec } from './codec.ts';
import { COMMON } from './common.ts';
import { PUBLISHED } from './findings.ts';
import type { HermesGhost } from './ghost.ts';
import { type HermesMessage, formatMessage } from './messages.ts';
import { type ReplicaState, HERMES_DATA } from './replica.ts';
import { DATA_PATH_SCRIPT } from './script-dialect.ts';

export const hermesDataPath: Protocol<
  ReplicaState<undefined>,
  HermesMessage,
  DataRecord,
  ScriptedCommand,
  HermesGhost
> = {
  ...COMMON,
  name: 'hermes-fixed',
  revision: 8,
  options: { ...COMMON.options, ...defineLogOptions(7, false) },
  about: 'the data path of hermes, without membership',
  machine: composeReplica(HERMES_DATA, scriptedMembership, false),
  messages: hermesCodec,
  records: DATA_RECORDS,
  bugs: HERMES_BUGS,
  published: PUBLISHED,
  show: formatMessage,
  script: DATA_PATH_SCRIPT,
};
