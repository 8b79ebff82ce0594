/** Lists the third-party targets for `hermes targets`, with their installation status, modes and workloads. */
import type { Mode } from '../../base/mode.ts';
import { findProgram, installCommand, queryVersion } from '../../cluster/target/find-program.ts';
import type { Target } from '../../cluster/target.ts';
import { supportsWorkload } from '../plan/plan-workload.ts';
import { TARGETS, WORKLOADS, loadTarget, loadWorkload } from './user-modules.ts';

export interface ListedTarget {
  readonly name: string;
  /** The path of the server executable, or null if any required executable is missing. */
  readonly path: string | null;
  readonly version: string | null;
  /** The command that installs the required packages. */
  readonly install: string;
  readonly modes: readonly Mode[];
  readonly workloads: readonly string[];
}

export async function listTargets(): Promise<readonly ListedTarget[]> {
  const workloads = await Promise.all(
    WORKLOADS.map(async (name) => (await loadWorkload(name)).value),
  );
  return Promise.all(
    TARGETS.map(async (name) => {
      const { value } = await loadTarget(name);
      const supported = workloads.filter((workload) => supportsWorkload(workload, value));
      return {
        name,
        ...(await findInstallation(value)),
        install: installCommand(value.needs ?? []),
        modes: value.modes ?? [],
        workloads: supported.map((workload) => workload.name),
      };
    }),
  );
}

async function findInstallation({
  needs = [],
}: Target): Promise<Pick<ListedTarget, 'path' | 'version'>> {
  const programPaths = needs.map(findProgram);
  const [path] = programPaths;
  if (path === undefined || programPaths.includes(undefined)) return { path: null, version: null };
  const version = await queryVersion(path, needs[0]?.version ?? ['--version']);
  return { path, version: version ?? null };
}

export function targetLines(targets: readonly ListedTarget[]): readonly string[] {
  return targets.flatMap(({ name, path, version, install, modes, workloads }) => [
    `${name}   ${path === null ? `not installed: ${install}` : `${version ?? 'installed'}   ${path}`}`,
    ...modes.map(
      (mode, i) => `  ${i === 0 ? 'modes    ' : '         '}  ${mode.name}: ${mode.about}`,
    ),
    `  workloads  ${workloads.join(', ')}`,
    '',
  ]);
}
