/** A system of others as somebody chose to use it. */
import type { Target } from '../target.ts';
import { type Build, withBuild, withProgram } from './find-program.ts';
import { type ModuleSpec, specOf, withSpec } from './target-spec.ts';

interface Chosen {
  readonly mode?: string | undefined;
  readonly build?: Build | undefined;
  readonly args?: readonly string[] | undefined;
}

/**
 * The target in this way of use (absent: its first), with this build in the place of its own program, and with these
 * arguments after those that it gives it; later processes, too, make it so.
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

/** Without the variables that set what a flag sets, too: `ETCD_LOG_LEVEL`, `--log-level`. Programs may refuse both. */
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
