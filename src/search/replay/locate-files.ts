/** Finds the files and the executables of a stored plan on this machine, and says how they differ from the recorded ones. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { basename, isAbsolute } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { isTool } from '../../cluster/netns/tool.ts';
import type { Build } from '../../cluster/runtime.ts';
import { findProgram, identifyBuild } from '../../cluster/target/find-program.ts';
import type { NeededProgram } from '../../cluster/target/program.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { listPlanFiles, type PlanFile } from '../../runner/plan/plan-files.ts';
import { loadTarget, TARGETS } from '../../runner/setup/user-modules.ts';

export interface LocatedPlan {
  readonly plan: Plan;
  readonly notes: readonly string[];
}

/** `system` replaces the plan's target. Throws a `UserError` if a file or an executable is missing. */
export async function locateFiles(plan: Plan, system: string | undefined): Promise<LocatedPlan> {
  const files = listPlanFiles(plan).filter((file) => system === undefined || file !== plan.target);
  const notes = files.map((file) => describeFile(file, file === plan.target));
  const builds: { build?: Build; upgrade?: Build } = {};
  for (const name of ['build', 'upgrade'] as const) {
    const recorded = plan[name];
    // Images and the executables on other hosts are not files of this machine.
    if (recorded === undefined || !isAbsolute(recorded.path) || plan.hosts !== undefined) continue;
    const need = await findMainProgram(plan, system);
    if (need === undefined) continue;
    const build = await locateBuild(recorded, need);
    builds[name] = build;
    if (build.path !== recorded.path || build.sha256 !== recorded.sha256)
      notes.push(`using ${describeBuild(build)} in place of ${describeBuild(recorded)}`);
  }
  return { plan: { ...plan, ...builds }, notes };
}

/** Every file is named, because another project may have one at the same relative path. */
function describeFile({ path, sha256 }: PlanFile, isTarget: boolean): string {
  if (!existsSync(path))
    throw new UserError(
      `the plan needs ${path}, which does not exist.`,
      `Restore that file, or run hermes in the project that has it${isTarget ? ', or give its path with --target' : ''}.`,
    );
  const isSame =
    !sha256 || sha256 === createHash('sha256').update(readFileSync(path)).digest('hex');
  return `using ${path}${isSame ? '' : ', which differs from the recorded file'}`;
}

async function findMainProgram(
  plan: Plan,
  system: string | undefined,
): Promise<NeededProgram | undefined> {
  const name = system ?? plan.target?.path ?? TARGETS.find((each) => each === plan.system);
  return name === undefined ? undefined : (await loadTarget(name)).value.needs?.[0];
}

function locateBuild({ path }: Build, need: NeededProgram): Promise<Build> {
  const program = basename(path);
  const found = isTool(path) ? path : findProgram({ ...need, program });
  if (found !== undefined) return identifyBuild(found, need);
  throw new UserError(
    `the plan needs the executable ${path}, which does not exist, and no other ${program} is installed.`,
    `Restore that file, or add a directory with ${program} to PATH.`,
  );
}

function describeBuild({ path, version, sha256 }: Build): string {
  return `${path} (${version === undefined ? '' : `version ${version}, `}sha256 ${sha256.slice(0, 12)})`;
}
