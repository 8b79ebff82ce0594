/** Runs the user's `kubectl`, which brings their authentication plugins. Every call names the context. */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { delimiter, resolve } from 'node:path';
import { redact } from '../../../base/secrets.ts';
import { UserError } from '../../../base/user-error.ts';
import { type ProgramResult, runProgram } from '../run-program.ts';
import { spawnGroup } from '../watchdog.ts';

export interface Connection {
  readonly context: string;
  /** The value of KUBECONFIG, with absolute paths because the supervisor has another working directory. */
  readonly kubeconfig: string | undefined;
}

export const INSTALL_KUBECTL =
  'Install kubectl 1.33 or later: https://kubernetes.io/docs/tasks/tools/';
export const GRANT_ROLE =
  'Ask an administrator for the permissions in examples/kubernetes/rbac.yaml.';
const TIMEOUT_MS = 60_000;

const FIXES: readonly (readonly [RegExp, string])[] = [
  [
    /PodSecurity/,
    'Change the label pod-security.kubernetes.io/enforce of the namespace, or the securityContext of the pod.',
  ],
  [/forbidden: User|attempting to grant/, GRANT_ROLE],
  [/context.*(?:does not exist|not found)/, 'List the contexts with: kubectl config get-contexts'],
  [
    /refused|Unable to connect|logged in|no response/,
    'Check that the cluster is running and that you are logged in.',
  ],
];

export function toConnection(context: string): Connection {
  const files = process.env['KUBECONFIG']?.split(delimiter).filter(Boolean);
  return { context, kubeconfig: files?.map((file) => resolve(file)).join(delimiter) };
}

export function suggestFix(message: string): string | undefined {
  return FIXES.find(([pattern]) => pattern.test(message))?.[1];
}

/** Reduces stderr to its errors. kubectl may quote a whole object, which may be a Secret. */
export function summarizeErrors(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => !/^(?:[EWI]\d{4} |Warning:|\s*$)/.test(line));
  const errors = lines
    .slice(0, 3)
    .map((line) =>
      line
        .replace(/^(?:error|Error from server[^:]*): (?:error when \w+ "STDIN": )?/, '')
        .replace(/(?:\{"|map\[).*/, '…'),
    );
  return redact(errors.join('; '));
}

export class Kubectl {
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;

  constructor({ context, kubeconfig }: Connection, namespace?: string) {
    // kubectl would take an empty name for the current context.
    if (context === '')
      throw new UserError(
        'hermes never uses the current Kubernetes context implicitly.',
        'Name one with --context. To list them: kubectl config get-contexts',
      );
    this.argv = [
      'kubectl',
      `--context=${context}`,
      ...(namespace ? [`--namespace=${namespace}`] : []),
    ];
    this.env = { ...process.env, KUBECONFIG: kubeconfig };
  }

  async attempt(args: readonly string[], input?: string | Uint8Array): Promise<ProgramResult> {
    const result = await runProgram([...this.argv, ...args], {
      env: this.env,
      input,
      timeoutMs: TIMEOUT_MS,
    });
    if (result.missing) throw new UserError('kubectl is not installed.', INSTALL_KUBECTL);
    return result;
  }

  /** Returns stdout. Throws a `UserError` that says that `action` failed, and why. */
  async run(action: string, args: readonly string[], input?: string | Uint8Array): Promise<string> {
    const { succeeded, stdout, stderr, status } = await this.attempt(args, input);
    if (succeeded) return stdout;
    const reason = summarizeErrors(stderr) || status;
    throw new UserError(`cannot ${action}: ${reason}`, suggestFix(reason));
  }

  /** Returns the objects that exist among those that the arguments select. */
  async get<T>(resource: string, ...args: readonly string[]): Promise<T[]> {
    const json = await this.run(`read ${resource}`, [
      'get',
      resource,
      ...args,
      '--ignore-not-found',
      '--output=json',
    ]);
    const result = JSON.parse(json || '{"items": []}') as T & { items?: T[] };
    return result.items ?? [result];
  }

  async create(what: string, items: readonly object[]): Promise<void> {
    await this.run(
      `create ${what}`,
      ['create', '--filename=-'],
      items.map((item) => JSON.stringify(item)).join('\n'),
    );
  }

  async fetchVersion(): Promise<string> {
    const json = await this.run('reach the cluster', [
      'get',
      '--raw=/version',
      '--request-timeout=15s',
    ]);
    return (JSON.parse(json) as { gitVersion: string }).gitVersion;
  }

  async can(verb: string, resource: string): Promise<boolean> {
    return (await this.attempt(['auth', 'can-i', verb, resource])).succeeded;
  }

  /** Starts a command that does not outlive this process. */
  spawn(args: readonly string[]): ChildProcessWithoutNullStreams {
    return spawnGroup([...this.argv, ...args], { env: this.env }) as ChildProcessWithoutNullStreams;
  }
}
