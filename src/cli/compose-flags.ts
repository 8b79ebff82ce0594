/** Reads default flags from the `x-hermes` block of a Compose project. */
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { isPath } from '../base/modules/user-module.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { findCompose, readProject } from '../harness/cluster/compose/compose-command.ts';
import { isTemplate } from '../harness/target/url-target.ts';
import { isSection, toFlagName } from './config-file.ts';

/**
 * A Compose file may come from anyone, so the block cannot hold a flag that runs code on the host (`--setup`, `--target`)
 * or lifts a guard (`--allow-outbound`).
 */
const ALLOWED = [
  ...['address', 'client', 'ca', 'cert', 'key', 'mode', 'expect', 'workload', 'mix', 'keys'],
  ...[
    'concurrency',
    'ops',
    'rate',
    'time-limit',
    'nemesis',
    'failover',
    'max-outage',
    'group',
    'aim',
    'spare',
  ],
];
const ALIASES: Readonly<Record<string, string>> = { faults: 'nemesis', groups: 'group' };
const PEM_FILES = ['ca', 'cert', 'key'];
const TEMPLATE = /\.(?:json|ya?ml)$/i;

/** Returns the values of the block by flag name. Paths in it are relative to the first file, as elsewhere in Compose. */
export async function readComposeFlags(files: readonly string[]): Promise<Map<string, unknown>> {
  const texts = await Promise.all(files.map((file) => readFile(file, 'latin1').catch(() => '')));
  const command = texts.some((text) => text.includes('x-hermes')) ? await findCompose() : undefined;
  // The block is read before the flags, so the user's profiles are not known yet.
  const project =
    command && (await readProject(command, files).catch(() => readProject(command, files, ['*'])));
  const block = project?.['x-hermes'] ?? {};
  if (!isSection(block))
    throw new UserError(
      'x-hermes must map flags to their values.',
      "For example: x-hermes: { address: 'postgres://app@db*/shop' }",
    );
  const directory = dirname(files[0] ?? '');
  return new Map(
    Object.entries(block).map(([key, value]) => {
      const name = ALIASES[key] ?? toFlagName(key);
      if (!ALLOWED.includes(name))
        throw new UserError(
          `x-hermes cannot hold "${key}".`,
          `${didYouMean(name, ALLOWED)}It accepts ${ALLOWED.join(', ')}; pass other flags on the command line.`,
        );
      const values: unknown[] =
        isSection(value) && name === 'group'
          ? Object.entries(value).map(([group, members]) => `${group}=${String(members)}`)
          : [value].flat();
      return [
        name,
        values.map((each) =>
          typeof each === 'string' ? resolveValue(name, each, directory) : each,
        ),
      ];
    }),
  );
}

function resolveValue(name: string, escaped: string, directory: string): string {
  const value = escaped.replaceAll('$$', '$');
  if (
    PEM_FILES.includes(name) ||
    (name === 'client' && TEMPLATE.test(value)) ||
    (name === 'workload' && /\.sql$/i.test(value))
  )
    return resolve(directory, value);
  const isCode =
    name === 'client'
      ? !isTemplate(value)
      : name !== 'address' && value.split(',').some((word) => isPath(word.trim()));
  if (isCode)
    throw new UserError(
      `x-hermes cannot name the program ${value}, because it would run on this machine.`,
      `If you trust it, pass --${name} on the command line.`,
    );
  return value;
}
