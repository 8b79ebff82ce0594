/** Verifies that all hosts have the same build of an external system at the same path. */
import { UserError } from '../../base/user-error.ts';
import type { Target } from '../target.ts';
import type { Build } from '../runtime.ts';
import type { RemoteHost } from './remote-host.ts';
import type { BuildResponse } from './inside/build.ts';
import { runSsh } from './run-ssh.ts';
import { buildInfoCommand } from './shell-commands.ts';

/**
 * Returns the build that all hosts share, or undefined if the target needs no programs. `bin` overrides the installed
 * program with a path on the hosts. Throws a `UserError` if a host lacks the program or has a different build.
 */
export async function buildOnHosts(
  hosts: readonly RemoteHost[],
  target: Target,
  bin: string | undefined,
): Promise<Build | undefined> {
  const builds = await Promise.all(hosts.map((host) => buildOn(host, target, bin)));
  const [first] = builds;
  const mismatch = builds.findIndex(
    (build) => build?.path !== first?.path || build?.sha256 !== first?.sha256,
  );
  if (first === undefined || mismatch < 0) return first;
  throw new UserError(
    `${hosts[0]?.name} and ${hosts[mismatch]?.name} have different builds of ${target.name}: ${formatBuild(first)} and ${formatBuild(builds[mismatch])}.`,
    'Install the same build on all hosts, or use --bin PATH to select one that they all have.',
  );
}

async function buildOn(
  host: RemoteHost,
  { name, needs }: Target,
  bin: string | undefined,
): Promise<Build | undefined> {
  const output = await runSsh(host.name, buildInfoCommand(host, { name, needs, bin }));
  const response = JSON.parse(/^hermes-build (.+)$/m.exec(output)?.[1] ?? '{}') as BuildResponse;
  if (response.problem === undefined) return response.build;
  const [message, hint] = response.problem;
  throw new UserError(`${host.name}: ${message}`, hint ? `On ${host.name}: ${hint}` : undefined);
}

function formatBuild(build: Build | undefined): string {
  return `${build?.version ?? build?.sha256.slice(0, 12)} at ${build?.path}`;
}
