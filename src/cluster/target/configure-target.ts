/** The user's choice of mode, build and arguments for an external system. */
import type { KnobValue, Target } from '../target.ts';
import type { Build } from '../runtime.ts';
import { withBuild } from './find-program.ts';
import { type ModuleSpec, getSpec, withSpec } from './target-spec.ts';

const SETTING = /^setting:([^=]+)=(.*)$/s;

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
  const configured = args === undefined ? targetWithBuild : withArguments(targetWithBuild, args);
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

/** Lists the arguments that select the value of a server setting. Plans and recipes thus store `settings` like any others. */
export function listArguments({ args = [], settings = {} }: KnobValue): string[] {
  return [...args, ...Object.entries(settings).map(([name, value]) => `setting:${name}=${value}`)];
}

/** Passes the settings among the arguments to `program`, and appends the others to its result. */
function withArguments(target: Target, all: readonly string[]): Target {
  const { program } = target;
  if (program === undefined) return target;
  const pairs = all.map((arg) => SETTING.exec(arg)?.slice(1)).filter((pair) => pair !== undefined);
  const settings: Record<string, string> = Object.fromEntries(pairs);
  const args = all.filter((arg) => !SETTING.test(arg));
  return {
    ...target,
    program(node, start) {
      const original = program.call(target, node, { ...start, settings });
      return {
        ...original,
        args: [...original.args, ...args],
        ...(original.env && { env: withoutFlags(original.env, target.name, args) }),
      };
    },
  };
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
