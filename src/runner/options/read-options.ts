/** Reads options from parsed flags, and from the objects that programs and files give. */
import { resolve } from 'node:path';
import type { Option, OptionTable, OptionValues } from './option.ts';

type Given = Readonly<Record<string, unknown>>;

/** Throws a `UserError` for a malformed value. */
export function readFlags<Table extends OptionTable>(
  table: Table,
  flags: Given,
): OptionValues<Table> {
  const entries = Object.entries(table)
    .filter(([, { flag }]) => flags[flag] !== undefined)
    .map(([field, { flag, type }]) => [field, type.parse(flags[flag] as never, `--${flag}`)]);
  return Object.fromEntries(entries) as OptionValues<Table>;
}

/**
 * Reads the members of an object that name options, and ignores the rest. Throws a `UserError` for a malformed value.
 * If `directory` is given, paths are relative to it.
 */
export function readOptions<Table extends OptionTable>(
  table: Table,
  given: Given,
  directory?: string,
): OptionValues<Table> {
  const entries = Object.entries(given).flatMap(([key, input]) => {
    const [field, option] = findOption(table, key) ?? [];
    if (option === undefined || input === undefined || input === null) return [];
    const value = option.type.parse(input as never, `option ${key}`);
    return [[field, directory === undefined ? value : resolvePaths(option, value, directory)]];
  });
  return Object.fromEntries(entries) as OptionValues<Table>;
}

/** Finds an option by its field, its flag or an alias, each also in camel case. */
export function findOption(table: OptionTable, key: string): [string, Option] | undefined {
  const name = toFlagName(key);
  return Object.entries(table).find(
    ([field, { flag, aliases = [], keyAlias }]) =>
      field === key || [flag, keyAlias, ...aliases].includes(name),
  );
}

/** Converts a key in camel case to a flag name: `timeLimit` is `time-limit`. */
export function toFlagName(key: string): string {
  return key.replaceAll(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** The name of a built-in, an image or a program in the PATH has neither a leading dot nor one of these extensions. */
const LOOKS_LIKE_PATH = /^\.{1,2}\/|\.(?:[cm]?[jt]s|json|ya?ml|sql|csv)$/i;

export function resolvePaths({ path }: Option, value: unknown, directory: string): unknown {
  const resolveOne = (each: unknown): unknown =>
    typeof each === 'string' && each !== '-' && (path === 'always' || LOOKS_LIKE_PATH.test(each))
      ? resolve(directory, each)
      : each;
  if (path === undefined) return value;
  return Array.isArray(value) ? value.map(resolveOne) : resolveOne(value);
}
