/**
 * Reads a project's default flags from `hermes.config.ts`, `.js` or `.json` in the working directory. Flags on the
 * command line take precedence.
 */
import { readFile } from 'node:fs/promises';
import { extname, resolve } from 'node:path';
import { nearest } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { importFile } from '../base/modules/import-file.ts';
import { isObject } from '../base/modules/members.ts';
import { toFlagName } from '../runner/options/read-options.ts';

/** The subset of an oclif flag definition that this module needs. */
interface Flag {
  readonly type: 'boolean' | 'option';
  readonly char?: string;
  readonly aliases?: readonly string[];
  readonly allowNo?: boolean;
  readonly multiple?: boolean;
  readonly multipleNonGreedy?: boolean;
  readonly exclusive?: readonly string[];
}
type Flags = Readonly<Record<string, Flag>>;
/** The subset of oclif's config that lists the commands and their flags. */
export interface CommandCatalog {
  readonly commands: readonly { readonly id: string; readonly flags: Flags }[];
}
type Section = Readonly<Record<string, unknown>>;

export interface Invocation {
  /** The command's id, such as `cluster:up`. */
  readonly id: string;
  readonly argv: readonly string[];
  readonly flags: Flags;
}

/** These flags apply to a command only in its own section. At the top level, they describe the files that `check` reads. */
const SECTION_ONLY: Readonly<Record<string, readonly string[]>> = {
  fuzz: ['checker', 'model'],
  hunt: ['checker', 'model'],
};

/** Returns the arguments that the file adds to the command line. Throws a `UserError` if the file is invalid. */
export async function readConfigArguments(
  file: string,
  invocation: Invocation,
  catalog: CommandCatalog,
): Promise<string[]> {
  const content = await readConfig(file);
  const configError = (message: string, hint?: string): UserError =>
    new UserError(`${file}: ${message}`, hint);
  const flagValues = new Map<string, unknown>();
  for (const [name, value] of Object.entries(content)) {
    const id = name.replaceAll(' ', ':');
    const command = catalog.commands.find((each) => each.id === id);
    if (command !== undefined && isObject(value)) {
      for (const [key, inner] of Object.entries(value)) {
        const flag = resolveAlias(toFlagName(key), command.flags);
        if (!(flag in command.flags))
          throw configError(
            `hermes ${name} has no flag --${flag}.`,
            suggestName(flag, command.flags),
          );
        if (id === invocation.id) flagValues.set(flag, inner);
      }
      continue;
    }
    const flag = toFlagName(name);
    const allFlags = Object.assign({}, ...catalog.commands.map((each) => each.flags)) as Flags;
    if (!(resolveAlias(flag, allFlags) in allFlags)) {
      const names = catalog.commands.map((each) => each.id.replaceAll(':', ' '));
      throw configError(
        `"${name}" is neither a command nor a flag.`,
        suggestName(name, allFlags, names) ??
          'Put flags under the name of their command: { "fuzz": { "nodes": 3 } }.',
      );
    }
    const canonical = resolveAlias(flag, invocation.flags);
    const isMeant = !SECTION_ONLY[invocation.id]?.includes(flag);
    if (isMeant && canonical in invocation.flags && !flagValues.has(canonical))
      flagValues.set(canonical, value);
  }
  return toDefaultArguments(file, flagValues, invocation);
}

/** Returns the arguments for those values that the command accepts and that its command line does not override. */
export function toDefaultArguments(
  source: string,
  values: ReadonlyMap<string, unknown>,
  invocation: Invocation,
): string[] {
  return [...values].flatMap(([name, value]) => {
    const flag = invocation.flags[name];
    return flag === undefined || isOverridden(name, invocation)
      ? []
      : toArguments(name, flag, value, (message) => new UserError(`${source}: ${message}`));
  });
}

async function readConfig(file: string): Promise<Section> {
  const hint = 'Expected flags by command, such as { "fuzz": { "nodes": 3 } }.';
  let content: unknown;
  try {
    content =
      extname(file) === '.json'
        ? JSON.parse(await readFile(file, 'utf8'))
        : (await importFile(resolve(file))).default;
  } catch (error) {
    throw new UserError(`${file} cannot be read: ${(error as Error).message}.`, hint);
  }
  if (!isObject(content)) throw new UserError(`${file} does not contain an object.`, hint);
  return content;
}

/** Translates Jepsen's name for a flag, such as `test-count`, which a file may use as the command line does. */
function resolveAlias(name: string, flags: Flags): string {
  if (name in flags) return name;
  return Object.keys(flags).find((flag) => flags[flag]?.aliases?.includes(name)) ?? name;
}

function suggestName(
  typed: string,
  flags: Flags,
  commands: readonly string[] = [],
): string | undefined {
  const suggestion = nearest(typed, [...Object.keys(flags), ...commands]);
  return suggestion === undefined ? undefined : `Did you mean "${suggestion}"?`;
}

/** The flags that an environment variable can also set, in which case the variable overrides the config file. */
const ENVIRONMENT_VARIABLES: Readonly<Record<string, string>> = {
  runtime: 'HERMES_RUNTIME',
  'docker-host': 'DOCKER_HOST',
};

/**
 * Returns whether a flag from the config file is also set on the command line or in the environment, or conflicts with
 * a flag on the command line.
 */
function isOverridden(name: string, { argv, flags }: Invocation): boolean {
  if (process.env[ENVIRONMENT_VARIABLES[name] ?? ''] !== undefined) return true;
  const end = argv.indexOf('--');
  const words = end === -1 ? argv : argv.slice(0, end);
  const typedFlags = Object.keys(flags).filter((each) => isTyped(each, flags[each], words));
  return typedFlags.some(
    (each) =>
      each === name ||
      flags[each]?.exclusive?.includes(name) === true ||
      flags[name]?.exclusive?.includes(each) === true,
  );
}

function isTyped(name: string, flag: Flag | undefined, words: readonly string[]): boolean {
  const longNames = [name, ...(flag?.aliases ?? [])].flatMap((each) => [each, `no-${each}`]);
  return words.some(
    (word) =>
      longNames.some((each) => word === `--${each}` || word.startsWith(`--${each}=`)) ||
      (flag?.char !== undefined && word.startsWith(`-${flag.char}`)),
  );
}

/** Converts a flag's value to command-line arguments. */
function toArguments(
  name: string,
  flag: Flag,
  value: unknown,
  configError: (message: string) => UserError,
): string[] {
  if (flag.type === 'boolean') {
    if (typeof value !== 'boolean') throw configError(`--${name} must be true or false.`);
    if (value) return [`--${name}`];
    return flag.allowNo === true ? [`--no-${name}`] : [];
  }
  const values: readonly unknown[] = Array.isArray(value) ? value : [value];
  const isScalar = (each: unknown): each is string | number =>
    ['string', 'number'].includes(typeof each);
  if (!values.every(isScalar))
    throw configError(`--${name} must be a string, a number, or a list of them.`);
  return values.map((each) => `--${name}=${each}`);
}
