/** Finds the binaries that the user has supplied, and assigns the bugs to them. */
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { findProgram, queryVersion } from '../../src/cluster/target/find-program.ts';
import { loadTarget } from '../../src/runner/setup/user-modules.ts';
import { findFix } from '../../src/search/findings/resemblance.ts';
import type { ReleasedBug } from './bugs.ts';

export type Role = 'faulty' | 'fixed';

export interface Release {
  readonly target: string;
  readonly version: string;
  readonly bin: string;
}

/** Returns the installed release of a target, and those in `directory/TARGET-*`. */
export async function listReleases(target: string, directory?: string): Promise<Release[]> {
  const [need] = (await loadTarget(target)).value.needs ?? [];
  if (need === undefined) return [];
  const pattern = `${target}-*/bin/${need.program}`;
  const supplied = directory === undefined ? [] : globSync(resolve(directory, pattern));
  const releases: Release[] = [];
  for (const bin of [...supplied, findProgram(need)].filter((each) => each !== undefined)) {
    // ZooKeeper appends its commit to the version.
    const version = /^[\d.]*\d/.exec((await queryVersion(bin, need.version ?? [])) ?? '')?.[0];
    if (version !== undefined) releases.push({ target, version, bin });
  }
  return releases;
}

/** Of several fixed releases, the oldest one differs least from the faulty one. */
export function selectRelease(
  { target, faulty, fixedIn }: ReleasedBug,
  role: Role,
  releases: readonly Release[],
): Release | undefined {
  const isFixed = (version: string): boolean =>
    fixedIn.length > 0 && findFix(fixedIn, version) === undefined;
  return releases
    .filter((release) => release.target === target)
    .toSorted((a, b) => a.version.localeCompare(b.version, 'en', { numeric: true }))
    .find(({ version }) => (role === 'faulty' ? version === faulty : isFixed(version)));
}
