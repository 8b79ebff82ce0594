/** The user's choice of mode, build and arguments for an external system. */
import type { Target } from '../target.ts';
import { type Build, withBuild, withProgram } from './find-program.ts';
import { type ModuleSpec, specOf, withSpec } from './target-spec.ts';

interface Chosen {
  readonly mode?: string | undefined;
  readonly build?: Build | undefined;
  readonly args?: readonly string[] | undefined;
}

/**
 * Returns the target in the chosen mode, with the chosen build and extra arguments. The choices are recorded in its
 * spec, so that later processes can reproduce them.
 */
export function usedAs(target: Target, { mode, build, args }: Chosen): Target {
  const inMode = mode === undefined ? target : (target.inMode?.(mode) ?? target);
  const built = withBuild(inMode, build);
  const used =
    args === undefined
      ? built
      : withProgram(built, (own) => ({
          ...own,
          args: [...own.args, ...args],
          ...(own.env && { env: withoutFlags(own.env, target.name, args) }),
        }));
  const spec = specOf(target);
  const chosen: Partial<ModuleSpec> = {
    ...(mode !== undefined && { mode }),
    ...(build !== undefined && { build }),
    ...(args !== undefined && { args }),
  };
  return withSpec(used, spec.kind === 'module' ? { ...spec, ...chosen } : spec);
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
  const set = new Set(
    flags.map((flag) =>
      `${system}-${flag.replace(/^-+|=.*/gs, '')}`.replaceAll('-', '_').toUpperCase(),
    ),
  );
  return Object.fromEntries(Object.entries(env).filter(([name]) => !set.has(name)));
}
