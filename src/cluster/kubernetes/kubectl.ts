/** Runs the user's `kubectl`, which brings their authentication plugins. Every call names the context. */
import type { ChildProcessWithoutNullStreams as Child } from 'node:child_process';
import { delimiter, resolve } from 'node:path';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { type ObservedChild, observeChild } from '../observe-child.ts';
import { type ProgramResult, runProgram } from '../run-program.ts';
import { spawnGroup } from '../watchdog.ts';

/** `kubeconfig` is KUBECONFIG with absolute paths, because the supervisor has another working directory. */
export type Connection = { readonly context: string; readonly kubeconfig: string | undefined };
/** A string is split at its spaces, which the names of Kubernetes objects never contain. */
type Command = string | readonly string[];
/** `ended` resolves with the error that describes the end of the command. */
export type Stream = Pick<ObservedChild, 'end'> & { child: Child; ended: Promise<UserError> };

/** A user's kuberc may make deletions ask for confirmation. Without one, kubectl deletes nothing and still succeeds. */
export const DELETE = 'delete --interactive=false';
export const GRANT_ROLE = 'Ask for the permissions in examples/kubernetes/rbac.yaml.';
const NAME_CONTEXT = 'Pass one from "kubectl config get-contexts" to --context.';

export function toConnection(context: string): Connection {
  // kubectl would take an empty name for the current context.
  if (!context) throw new UserError('hermes never uses the current context.', NAME_CONTEXT);
  const files = process.env['KUBECONFIG']?.split(delimiter).filter(Boolean);
  return { context, kubeconfig: files?.map((file) => resolve(file)).join(delimiter) };
}

export function suggestFix(reason: string): string | undefined {
  if (/PodSecurity/.test(reason)) return "Adapt the pod, or the namespace's Pod Security level.";
  if (/forbidden: User|attempting to grant/.test(reason)) return GRANT_ROLE;
  if (/context.*(?:does not exist|not found)/.test(reason)) return NAME_CONTEXT;
  const isDown = /refused|Unable to connect|logged in|no response/.test(reason);
  return isDown ? 'Check that the cluster is running and that you are logged in.' : undefined;
}

export class Kubectl {
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;

  constructor({ context, kubeconfig }: Connection, namespace?: string) {
    this.argv = ['kubectl', '--context', context, ...(namespace ? ['-n', namespace] : [])];
    this.env = { ...process.env, KUBECONFIG: kubeconfig };
  }

  async attempt(command: Command, input?: string | Uint8Array): Promise<ProgramResult> {
    const args = typeof command === 'string' ? command.split(' ') : command;
    const options = { env: this.env, input, timeoutMs: 60_000 };
    const result = await runProgram([...this.argv, ...args], options);
    if (result.missing) throw new UserError('kubectl was not found.', 'Install 1.33 or later.');
    return result;
  }

  /** Returns stdout. Throws a `UserError` that says that `action` failed, and why. */
  async run(action: string, command: Command, input?: string | Uint8Array): Promise<string> {
    const { succeeded, stdout, stderr, status } = await this.attempt(command, input);
    if (!succeeded) throw toError(action, stderr, status);
    return stdout;
  }

  /** Returns the objects that exist among those that the arguments select. */
  async get<T>(resource: string, ...args: readonly string[]): Promise<T[]> {
    const command = ['get', resource, ...args, '--ignore-not-found', '--output=json'];
    const result = JSON.parse((await this.run(`read ${resource}`, command)) || '{"items": []}');
    return (result.items ?? [result]) as T[];
  }

  async create(what: string, ...items: readonly object[]): Promise<void> {
    const input = items.map((item) => JSON.stringify({ apiVersion: 'v1', ...item })).join('\n');
    await this.run(`create ${what}`, 'create --filename=-', input);
  }

  async fetchVersion(): Promise<string> {
    const json = await this.run('reach the cluster', 'get --raw=/version --request-timeout=15s');
    return (JSON.parse(json) as { gitVersion: string }).gitVersion;
  }

  async can(permission: string): Promise<boolean> {
    return (await this.attempt(`auth can-i ${permission}`)).succeeded;
  }

  /** Starts a command that does not outlive this process. */
  stream(action: string, command: string): Stream {
    const child = spawnGroup([...this.argv, ...command.split(' ')], { env: this.env }) as Child;
    const { ended, output, end } = observeChild(child);
    return { child, end, ended: ended.then(() => toError(action, output(), 'disconnected')) };
  }
}

function toError(action: string, stderr: string, status: string): UserError {
  const errors = stderr
    .replaceAll(/^(?:[EWI]\d{4} |Warning:).*|^error[^:]*: (?:error when \w+ "STDIN": )?/gim, '')
    // kubectl may quote a whole object, which may be a Secret.
    .replaceAll(/(?:\{\\?"|map\[).*/g, '…');
  const reason = redact(errors.trim().split(/\n+/, 3).join('; ')) || status;
  return new UserError(`cannot ${action}: ${reason}`, suggestFix(reason));
}
