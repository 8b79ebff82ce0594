/** Verifies that all hosts have the same build of an external system at the same path. */
import { UserError } from '../../../base/user-error.ts';
import type { Target } from '../../target.ts';
import type { Build } from '../../target/find-program.ts';
import type { FarHost } from './far-host.ts';
import type { SaidBuild } from './inside/build.ts';
import { farHosts } from './look-at-hosts.ts';
import { runSsh } from './run-ssh.ts';
import { buildLine } from './shell-lines.ts';

/**
 * Returns the build that all hosts share, or undefined if the target needs no programs. `bin` overrides the installed
 * program with a path on the hosts. Throws a `UserError` if a host lacks the program or has a different build.
 */
export async function buildOnHosts(
  names: readonly string[],
  target: Target,
  bin: string | undefined,
): Promise<Build | undefined> {
  const hosts = await farHosts(names);
  const builds = await Promise.all(hosts.map((host) => buildOn(host, target, bin)));
  const [first] = builds;
  const other = builds.findIndex(
    (build) => build?.path !== first?.path || build?.sha256 !== first?.sha256,
  );
  if (first === undefined || other < 0) return first;
  throw new UserError(
    `${names[0]} and ${names[other]} have different builds of ${target.name}: ${text(first)} and ${text(builds[other])}.`,
    'Install the same build on all hosts, or use --bin PATH to select one that they all have.',
  );
}

async function buildOn(
  host: FarHost,
  { name, needs }: Target,
  bin: string | undefined,
): Promise<Build | undefined> {
  const said = await runSsh(host.name, buildLine(host, { name, needs, bin }));
  const found = JSON.parse(/^hermes-build (.+)$/m.exec(said)?.[1] ?? '{}') as SaidBuild;
  if (!('trouble' in found)) return found.build;
  const [message, hint] = found.trouble;
  throw new UserError(`${host.name}: ${message}`, hint && `On ${host.name}: ${hint}`);
}

function text(build: Build | undefined): string {
  return `${build?.version ?? build?.sha256.slice(0, 12)} at ${build?.path}`;
}
