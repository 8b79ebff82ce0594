/** Which build of another system is tested: one of this machine or of others, or one in a container image. */
import { UserError } from '../../base/user-error.ts';
import { buildOnHosts } from '../cluster/hosts/far-build.ts';
import { buildInImage, type PlaceSettings } from '../cluster/runtimes.ts';
import { type Build, chosenBuild } from '../target/find-program.ts';
import { usedAs } from '../target/used-as.ts';
import type { Target } from '../target.ts';

/** Undefined: the target names no programs. Throws a `UserError` where there is no such build. */
export function buildFor(
  runtime: string,
  target: Target,
  { bin, hosts, ...containers }: PlaceSettings & { readonly bin?: string | undefined },
): Promise<Build | undefined> {
  if (hosts !== undefined) return buildOnHosts(hosts, target, bin);
  if (runtime !== 'docker') return chosenBuild(target, bin);
  if (bin === undefined) return buildInImage(target, containers);
  throw new UserError(
    `--bin ${bin} is a file of this machine, which containers do not have.`,
    'Name an image that has your build, --image REF, or choose --runtime netns or process.',
  );
}

/** The target in this mode and build. */
export function usedIn(
  runtime: string,
  target: Target,
  chosen: Parameters<typeof usedAs>[1],
): Target {
  // The path of a program in an image is the target's own affair.
  return usedAs(target, runtime === 'docker' ? { ...chosen, build: undefined } : chosen);
}
