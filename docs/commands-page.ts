/** Generates `commands.md`. Unlike the help of each command, it describes a flag that commands share only once. */
import type { Command, Interfaces } from '@oclif/core';
import { listCommands } from '../src/cli/commands-page.ts';

type Flag = Command.Flag.Cached;

const INTRODUCTION = `# Commands

<!-- npm run docs generates this page from commands/. -->

\`hermes COMMAND --help\` also shows examples, and \`hermes help --markdown\` prints the full help of every command.
A flag that ends in \`…\` may be repeated. Every command accepts these flags:`;

/** These commands come first, so that the others refer to them for shared flags. */
const MAIN_COMMANDS = ['fuzz', 'hunt', 'check', 'cluster:up', 'maelstrom:test'];

export function commandsPage(config: Interfaces.Config): string {
  const all = listCommands(config);
  const main = MAIN_COMMANDS.flatMap((id) => all.filter((command) => command.id === id));
  const commands = [...new Set([...main, ...all])];
  const globalFlags = Object.values(commands[0]?.flags ?? {}).filter(isGlobal);
  const sections = commands.flatMap((command) => renderCommand(command, commands));
  const blocks = [INTRODUCTION, globalFlags.map(describeFlag).join('\n'), ...sections];
  return `${blocks.filter(Boolean).join('\n\n')}\n`;
}

function renderCommand(command: Command.Loadable, all: readonly Command.Loadable[]): string[] {
  const { summary = '', description = '', aliases } = command;
  const byOwner = Map.groupBy(listFlags(command), (flag) => findOwner(flag, all) ?? command);
  const groups = Map.groupBy(byOwner.get(command) ?? [], (flag) => flag.helpGroup);
  byOwner.delete(command);
  return [
    `## hermes ${commandName(command)}`,
    renderUsage(command),
    escapeMarkdown(`${capitalize(summary)}.`),
    escapeMarkdown(description),
    ...aliases.map((alias) => `\`hermes ${alias}\` is an alias.`),
    Object.values(command.args).map(describeArgument).join('\n'),
    ...[...groups].flatMap(([group, flags]) => [
      group === undefined ? '' : `### ${capitalize(group.toLowerCase())} flags`,
      flags.map(describeFlag).join('\n'),
    ]),
    [...byOwner].map(([owner, flags]) => referTo(owner, flags)).join('\n'),
  ];
}

/** Returns the first command that has the flag with the same description and default. */
function findOwner(flag: Flag, all: readonly Command.Loadable[]): Command.Loadable | undefined {
  return all.find(({ flags }) => {
    const other = flags[flag.name];
    return other !== undefined && !other.hidden && describeFlag(other) === describeFlag(flag);
  });
}

function referTo(owner: Command.Loadable, flags: readonly Flag[]): string {
  const link = `[${commandName(owner)}](#hermes-${owner.id.replaceAll(':', '-')})`;
  return `See ${link} for ${flags.map(({ name }) => `\`--${name}\``).join(', ')}.`;
}

/** Most commands declare no usage, because the list of their arguments says the same. */
function renderUsage({ usage = [] }: Command.Loadable): string {
  return [usage]
    .flat()
    .map((line) => `    hermes ${line}`)
    .join('\n');
}

function describeArgument(arg: Command.Arg.Cached): string {
  const name = `${arg.name.toUpperCase()}${arg.multiple === true ? '…' : ''}`;
  return `- \`${arg.required === true ? name : `[${name}]`}\`: ${describeInput(arg)}`;
}

function describeFlag(flag: Flag): string {
  const short = flag.char === undefined ? '' : `\`-${flag.char}\`, `;
  const long =
    flag.type === 'boolean'
      ? `${flag.allowNo ? '[no-]' : ''}${flag.name}`
      : `${flag.name}=${String(flag.helpValue ?? 'VALUE')}${flag.multiple ? '…' : ''}`;
  const required = flag.required === true ? ' (required)' : '';
  const variable = flag.env === undefined ? '' : ` (or set ${flag.env})`;
  return `- ${short}\`--${long}\`: ${describeInput(flag)}${required}${variable}`;
}

function describeInput(input: Flag | Command.Arg.Cached): string {
  const text = ('summary' in input ? input.summary : undefined) ?? input.description ?? '';
  const options = ('options' in input ? input.options : undefined) ?? [];
  const defaults = ('default' in input ? [input.default].flat() : []).filter(
    (value) => typeof value === 'string' || typeof value === 'number',
  );
  const notes = [
    ...(options.length > 0 ? [`one of ${options.join(', ')}`] : []),
    ...(defaults.length > 0 ? [`default: ${defaults.join(', ')}`] : []),
  ];
  return escapeMarkdown(notes.length > 0 ? `${text} (${notes.join('; ')})` : text);
}

const isGlobal = (flag: Flag): boolean => flag.helpGroup === 'GLOBAL';
const listFlags = ({ flags }: Command.Loadable): Flag[] =>
  Object.values(flags).filter((flag) => !flag.hidden && !isGlobal(flag));
const commandName = ({ id }: Command.Loadable): string => id.replaceAll(':', ' ');
const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
const escapeMarkdown = (text: string): string => text.replaceAll(/[*<]/g, '\\$&');
