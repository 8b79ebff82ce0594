/** Reads default flags from the `x-hermes` block of a Compose project. */
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isPath } from '../base/modules/user-module.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { findCompose, readProject } from '../cluster/compose/compose-command.ts';
import { isTemplate } from '../cluster/target/url-target.ts';
import { isObject } from '../base/modules/members.ts';
import type { Option } from '../runner/options/option.ts';
import { OPTIONS } from '../runner/options/option-table.ts';
import { findOption, resolvePaths, toFlagName } from '../runner/options/read-options.ts';

const ALLOWED = Object.values<Option>(OPTIONS).flatMap(({ flag, inCompose }) =>
  inCompose ? flag : [],
);

/** Returns the values of the block by flag name. Paths in it are relative to the first file, as elsewhere in Compose. */
export async function readComposeFlags(files: readonly string[]): Promise<Map<string, unknown>> {
  const texts = await Promise.all(files.map((file) => readFile(file, 'latin1').catch(() => '')));
  const command = texts.some((text) => text.includes('x-hermes')) ? await findCompose() : undefined;
  // The block is read before the flags, so the user's profiles are not known yet.
  const project =
    command && (await readProject(command, files).catch(() => readProject(command, files, ['*'])));
  const block = project?.['x-hermes'] ?? {};
  if (!isObject(block))
    throw new UserError(
      'x-hermes must map flags to their values.',
      "For example: x-hermes: { address: 'postgres://app@db*/shop' }",
    );
  const directory = dirname(files[0] ?? '');
  return new Map(
    Object.entries(block).map(([key, value]) => {
      const [, option] = findOption(OPTIONS, key) ?? [];
      const name = option?.flag ?? toFlagName(key);
      if (option?.inCompose !== true)
        throw new UserError(
          `x-hermes cannot hold "${key}".`,
          `${didYouMean(name, ALLOWED)}It accepts ${ALLOWED.join(', ')}; pass other flags on the command line.`,
        );
      const values: unknown[] =
        isObject(value) && name === 'group'
          ? Object.entries(value).map(([group, members]) => `${group}=${String(members)}`)
          : [value].flat();
      return [
        name,
        values.map((each) =>
          typeof each === 'string' ? resolveValue(option, each, directory) : each,
        ),
      ];
    }),
  );
}

function resolveValue(option: Option, escaped: string, directory: string): unknown {
  const value = escaped.replaceAll('$$', '$');
  const name = option.flag;
  const isCode =
    name === 'client'
      ? !isTemplate(value)
      : option.path === 'or name' && value.split(',').some((word) => isPath(word.trim()));
  if (isCode)
    throw new UserError(
      `x-hermes cannot name the program ${value}, because it would run on this machine.`,
      `If you trust it, pass --${name} on the command line.`,
    );
  return resolvePaths(option, value, directory);
}
