/**
 * Podman can be installed as `docker` and accepts most of its commands, but it differs in ways that matter here, such
 * as committing a container and the errors for missing objects. It is therefore rejected up front.
 */
import { UserError } from '../../../base/user-error.ts';
import { tool } from '../netns/tool.ts';

/** Throws a `UserError` if the `docker` command is Podman. */
export async function refusePodman(): Promise<void> {
  const said = await tool(['docker', '--version']).catch(() => '');
  if (/podman/i.test(said))
    throw refusal('the "docker" command on this machine is Podman, which is not supported.', '');
}

/** Throws a `UserError` if the components that `docker version` lists show that the engine is Podman. */
export function refusePodmanEngine(parts: string, url: string): void {
  if (/podman/i.test(parts))
    throw refusal(
      `the engine at ${url} is Podman, which is not supported.`,
      'select another engine with --docker-host, ',
    );
}

function refusal(what: string, mend: string): UserError {
  return new UserError(
    what,
    `Install Docker (on Debian: apt-get install docker.io), ${mend}or use --runtime netns or process.`,
  );
}
