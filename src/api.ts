/** The public API. Nothing inside the project imports this file. */
import type { fuzz as runFuzz } from './extensions/fuzz.ts';
import type { serve as startReplica } from './kv/replicated/serve.ts';
import type { extendTarget as loadAndExtend } from './runner/setup/extend-target.ts';

export * from './api-check.ts';
export type { FuzzOptions } from './extensions/fuzz.ts';
export {
  defineTest,
  kill,
  mix,
  partition,
  pause,
  phases,
  reserve,
  restart,
} from './extensions/test-file/define-test.ts';
export type {
  Access,
  BuiltInFault,
  Context,
  CustomFault,
  Duration,
  FaultContext,
  Generator,
  HttpError,
  HttpResponse,
  Observation,
  Operation,
  Process,
  Test,
} from './extensions/test-file/test.ts';
export type { Served, ServeOptions } from './kv/replicated/serve.ts';
export { random, type Random } from './base/random.ts';
export type { Workload, WorkloadOptions } from './runner/clients/workload.ts';
export type { FaultSpec as Fault, Nemesis } from './nemesis/custom-schedule.ts';
export type { FaultKind } from './nemesis/fault.ts';
export { type Connection, type ConnectOptions, connect } from './kv/replicated/connect.ts';
export type { ReplicaLog } from './kv/server/replica-log.ts';
export type { StateMachine } from './kv/replicated/state-machine.ts';
export type { Client, Responses } from './cluster/target/client.ts';
export type { NodeInfo } from './cluster/target/node-info.ts';
export type { Program } from './cluster/target/program.ts';
export type { Target } from './cluster/target.ts';
export {
  advertisedAddress,
  closeOnFailure,
  dial,
  didYouMean,
  type Endpoint,
  fileError,
  HttpTransport,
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
  type TargetState,
  type Knobs,
  type TlsSettings,
  type UrlSettings,
} from './cluster/target-api.ts';

/** Performs a complete run, as `hermes fuzz` does. The first call loads the runner. */
export const fuzz: typeof runFuzz = async (...args) =>
  (await import('./extensions/fuzz.ts')).fuzz(...args);

/** Returns a built-in target with the members that `extend` adds or replaces, in every mode. The first call loads it. */
export const extendTarget: typeof loadAndExtend = async (name, extend) =>
  (await import('./runner/setup/extend-target.ts')).extendTarget(name, extend);

/** Starts one replica of a state machine. The first call loads the protocols. */
export const serve: typeof startReplica = async (options) =>
  (await import('./kv/replicated/serve.ts')).serve(options);
