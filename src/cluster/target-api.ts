/**
 * The part of the public API that targets use. The built-in targets import nothing else from `src`, so they can do only
 * what a user's target can. They do not import `api.ts` itself, because it also loads the checkers.
 */
export { fileError } from '../base/file-error.ts';
export type { Mode } from '../base/mode.ts';
export { didYouMean } from '../base/nearest.ts';
export { Definite, type Op, type Outcome, Unavailable, type Value } from '../base/operation.ts';
export { redact, rememberSecrets } from '../base/secrets.ts';
export { UserError } from '../base/user-error.ts';
export type { SqlRows } from './target/sql-access.ts';
export type { Client } from './target/client.ts';
export type { Endpoint, NodeInfo, NodePlace } from './target/node-info.ts';
export type { TargetState } from './target/target-state.ts';
export type { Knobs, Target } from './target.ts';
export type { Program, StartOptions } from './target/program.ts';
export { advertisedAddress, dial } from './target/dial.ts';
export { HttpTransport } from './target/http-transport.ts';
export { LoginError } from './target/login-error.ts';
export type { TlsSettings, UrlSettings } from './target/url-target.ts';
export { closeOnFailure, openSocket } from './target/open-socket.ts';
export { RespClient } from './target/resp-client.ts';
export type { Reply as RespReply } from './wire/resp.ts';
