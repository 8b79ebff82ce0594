/** Finds Docker Compose and reads a project with it. */
import { existsSync, readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { redact, redactArguments, rememberSecrets } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { rememberProxySecrets } from '../docker/client-config.ts';
import { clientEnv, type EngineAddress } from '../docker/engine.ts';
import { type ProgramResult, runProgram } from '../run-program.ts';
import type { Project } from './project.ts';

const TIMEOUT_MS = 60_000;
/** Compose 1 also has this name, but it cannot print a project as JSON. */
const COMMANDS = [['docker', 'compose'], ['docker-compose']];

/** Returns the command that runs Compose 2 or later, or undefined if it is not installed. */
export async function findCompose(): Promise<readonly string[] | undefined> {
  for (const command of COMMANDS) {
    const { succeeded, stdout } = await runProgram([...command, 'version', '--short'], {
      env: clientEnv(),
      timeoutMs: TIMEOUT_MS,
    });
    if (succeeded && !/^v?1\./.test(stdout)) return command;
  }
  return undefined;
}

export const INSTALL_COMPOSE =
  'Install it as described at https://docs.docker.com/compose/install/, or from conda-forge (docker-compose).';

/** Returns the environment in which `docker` and Compose use this engine. */
export function engineEnv({ flags: [flag, value] }: EngineAddress): NodeJS.ProcessEnv {
  const { DOCKER_HOST: _host, DOCKER_CONTEXT: _context, ...env } = clientEnv();
  return { ...env, [flag === '--context' ? 'DOCKER_CONTEXT' : 'DOCKER_HOST']: value };
}

/** Merges the files and resolves their variables. Throws a `UserError` with Compose's reason if they are invalid. */
export async function readProject(
  command: readonly string[],
  files: readonly string[],
  profiles: readonly string[] = [],
): Promise<Project> {
  const missing = files.find((file) => !existsSync(file));
  if (missing !== undefined) throw new UserError(`--compose ${missing}: the file does not exist.`);
  const flags = [
    ...files.flatMap((file) => ['--file', file]),
    ...profiles.flatMap((profile) => ['--profile', profile]),
  ];
  const config = (...args: string[]): Promise<ProgramResult> =>
    runProgram([...command, ...flags, 'config', ...args], {
      env: clientEnv(),
      timeoutMs: TIMEOUT_MS,
    });
  const [result, variables] = await Promise.all([
    config('--format', 'json'),
    config('--environment'),
  ]);
  // The variables include those of `.env`. Older versions of Compose cannot list them.
  for (const [, name = '', value] of variables.stdout.matchAll(/^(\w+)=(.*)$/gm))
    rememberSecrets({ [name]: value });
  if (!result.succeeded)
    throw new UserError(
      `Docker Compose cannot read ${files.join(' and ')}: ${outputTail(result.stderr, 1) || result.status}`,
      'Fix the file, so that "docker compose config" accepts it.',
    );
  const project = JSON.parse(result.stdout) as Project;
  if (Object.keys(project.services ?? {}).length === 0)
    throw new UserError(
      `${files.join(' and ')} defines no active service.`,
      'If its services have profiles, select them with --profile.',
    );
  rememberProjectSecrets(project);
  rememberProxySecrets();
  return project;
}

/** Registers the passwords in the services' variables, commands and secrets, so that they are masked in logs and errors. */
function rememberProjectSecrets({ services, secrets = {} }: Project): void {
  for (const { file } of Object.values(secrets))
    try {
      if (file !== undefined) rememberSecrets({ SECRET: readFileSync(file, 'utf8').trim() });
    } catch {
      // The file may be readable only by the engine, or exist only on its host.
    }
  const unescape = (text: string | null): string => text?.replaceAll('$$', '$') ?? '';
  for (const { environment = {}, command } of Object.values(services)) {
    for (const [name, value] of Object.entries(environment))
      rememberSecrets({ [name.toUpperCase()]: unescape(value) });
    redactArguments((command ?? []).flatMap((word) => unescape(word).split(/\s+/)));
  }
}

/** Returns the end of a program's output, without secrets and colors. */
export function outputTail(output: string, count: number): string {
  const lines = stripVTControlCharacters(output).trim().split('\n');
  return redact(lines.slice(-count).join('\n').trim());
}

/** Removes empty lines and BuildKit's excerpt of the Dockerfile, which would displace the output of the failed step. */
export function omitExcerpt(output: string): string {
  return output.replaceAll(/^(?:-*| *\d+ \|.*)\n/gm, '');
}
