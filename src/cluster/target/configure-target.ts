/** The user's choice of mode, build and arguments for an external system. */
import type { Target } from '../target.ts';
import type { Build } from '../runtime.ts';
import { withBuild, withProgram } from './find-program.ts';
import { type ModuleSpec, getSpec, withSpec } from './target-spec.ts';

interface TargetChoices {
  readonly mode?: string | undefined;
  readonly build?: Build | undefined;
  readonly args?: readonly string[] | undefined;
  readonly operations?: readonly string[] | undefined;
}

/**
 * Returns the target in the chosen mode, with the chosen build and extra arguments. The choices are recorded in its
 * spec, so that later processes can reproduce them.
 */
export function configureTarget(
  target: Target,
  { mode, build, args, operations }: TargetChoices,
): Target {
  const inMode = mode === undefined ? target : (target.inMode?.(mode) ?? target);
  const targetWithBuild = withBuild(
    (operations && inMode.forOperations?.(operations)) ?? inMode,
    build,
  );
  const configured =
    args === undefined
      ? targetWithBuild
      : withProgram(targetWithBuild, (program) => ({
          ...program,
          args: [...program.args, ...args],
          ...(program.env && { env: withoutFlags(program.env, target.name, args) }),
        }));
  const spec = getSpec(target);
  const choices: Pick<ModuleSpec, 'mode' | 'build' | 'args'> = {
    ...(mode !== undefined && { mode }),
    ...(build !== undefined && { build }),
    ...(args !== undefined && { args }),
  };
  return withSpec(
    configured,
    spec.kind === 'module' || spec.kind === 'url' ? { ...spec, ...choices } : spec,
  );
}

/**
 * Removes the variables that a flag also sets, such as `ETCD_LOG_LEVEL` for `--log-level`, because some programs reject
 * having both.
 */
function withoutFlags(
  env: Readonly<Record<string, string>>,
  system: string,
  args: readonly string[],
): Readonly<Record<string, string>> {
  const flags = args.filter((arg) => arg.startsWith('-'));
  const overridden = new Set(
    flags.map((flag) =>
      `${system}-${flag.replace(/^-+|=.*/gs, '')}`.replaceAll('-', '_').toUpperCase(),
    ),
  );
  return Object.fromEntries(Object.entries(env).filter(([name]) => !overridden.has(name)));
}
