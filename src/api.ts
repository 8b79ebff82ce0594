/** The public API. Nothing inside the project imports this file. */
export type { NodeName, NodeStatus, Op, OpName, Outcome, Value } from './base/operation.ts';
export { Definite, Unavailable } from './base/operation.ts';
export { random, type Random } from './base/random.ts';
export type {
  Checker,
  CheckerAnswer,
  CheckerResult,
  Model,
  NondeterministicModel,
} from './checkers/checker.ts';
export type { ConsistencyModel } from './checkers/elle/models.ts';
export { explain } from './checkers/explain.ts';
export type { ModelName } from './checkers/models/models.ts';
export {
  checkLinearizable,
  type CheckLinearizableOptions,
  checkProperties,
  checkTransactions,
  type CheckTransactionsOptions,
} from './checkers/user-checks.ts';
export type { Anomaly, Limits, Verdict } from './checkers/verdict.ts';
export type { Workload, WorkloadOptions } from './harness/clients/workload.ts';
export type {
  Fault,
  FaultKind,
  FaultReport,
  Nemesis,
  NemesisOptions,
} from './harness/nemesis/fault.ts';
export type { History, HistoryEvent, NemesisEvent } from './history/event.ts';
export { record, type Recording } from './history/record.ts';
export { type Connection, type ConnectOptions, connect } from './kv/replicated/connect.ts';
export { type Served, type ServeOptions, serve } from './kv/replicated/serve.ts';
export type { LogGroup, LogRecords, ReplicaLog } from './kv/server/replica-log.ts';
export type { StateMachine } from './kv/replicated/state-machine.ts';
export { fuzz, type FuzzOptions } from './harness/runner/fuzz.ts';
export type { Client, NodeInfo, Program, Responses, Target } from './harness/target.ts';
export {
  advertisedAddress,
  closeOnFailure,
  dial,
  didYouMean,
  type Endpoint,
  fileError,
  LoginError,
  type Mode,
  type NodePlace,
  openSocket,
  redact,
  rememberSecrets,
  RespClient,
  type RespReply,
  type SqlRows,
  type StartOptions,
  type Knobs,
  type KnobValue,
  type TlsSettings,
  type UrlClient,
  type UrlSettings,
  UserError,
} from './harness/target-api.ts';
