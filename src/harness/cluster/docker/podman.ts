/**
 * Podman can be installed under docker's name, and understands most of its commands. Other things that a cluster
 * needs work differently (storing an image made of a container, the errors when something is missing). So Podman is
 * refused before anything has begun.
 */
import { UserError } from '../../../base/user-error.ts';
import { tool } from '../netns/tool.ts';

/** Throws a `UserError` if the program named docker is Podman. */
export async function refusePodman(): Promise<void> {
  const said = await tool(['docker', '--version']).catch(() => '');
  if (/podman/i.test(said))
    throw refusal('the program "docker" on this machine is Podman, on which no cluster runs.', '');
}

/** Throws a `UserError` if the engine is Podman. `parts`: its components, as `docker version` names them. */
export function refusePodmanEngine(parts: string, url: string): void {
  if (/podman/i.test(parts))
    throw refusal(
      `the engine at ${url} is Podman, on which no cluster runs.`,
      'name another with --docker-host, ',
    );
}

function refusal(what: string, mend: string): UserError {
  return new UserError(
    what,
    `Install Docker (on Debian: apt-get install docker.io), ${mend}or use --runtime netns or process.`,
  );
}
