/** Generates `commands.md`. Unlike the help of each command, it states what commands share only once. */
import type { Command, Interfaces } from '@oclif/core';
import { listCommands } from '../../src/cli/commands-page.ts';

type Flag = Command.Flag.Cached;

const INTRODUCTION = `# Commands

<!-- npm run docs generates this page from commands/. -->

\`hermes COMMAND --help\` also shows examples, and \`hermes help --markdown\` prints the full help of every command.

RUN is a run directory, a file in it or a seed, and TEST is the directory or index of a Maelstrom test. An optional RUN or
TEST defaults to the latest one. Commands that read recorded runs accept \`--store\`, and the subcommands of
\`hermes cluster\` accept \`--name\`. A flag that ends in \`…\` may be repeated. [Runs](runs.md#exit-codes) lists the usual exit codes.
Every command accepts these flags:`;

/** The introduction, a flag or a linked page already states these parts of the help. */
const CONVENTIONS = [
  /RUN is a run directory, a file in it, or a seed; the default is the latest run\. /,
  /; may be repeated$/,
  /RUN is the directory of .*? the latest run\. /,
  /Supported formats are .*? gzipped\. /,
  /Exits with 0 if all histories are valid, .*? unknown\. /,
  /A recipe from hermes hunt .*? the same plan and seed\. /,
  /If they differ and .*? the exit code is 2\. /,
  / \[--name CLUSTER\]/,
];
const COMMON_ARGUMENT = /^- `\[(RUN|TEST)\]`: .*\(default: the latest\)$/;
const COMMON_FLAGS = ['store', 'name'];

/** A page explains each of these commands, so the reference links to it instead of repeating the description. */
const PAGES: Readonly<Record<string, string>> = {
  'agent-image': '../guides/kubernetes.md',
  autocomplete: '../guides/project.md#shell-completion',
  bench: '../store/bench.md',
  bugs: '../store/bugs.md',
  'cluster:join': '../store/replica.md#changing-the-membership',
  'cluster:kill': '../store/replica.md#fault-tolerance',
  'cluster:pause': '../store/replica.md#fault-tolerance',
  'cluster:reset': '../store/replica.md#forced-recovery',
  'cluster:restart': '../store/replica.md#fault-tolerance',
  'cluster:up': '../store/cluster.md',
  fuzz: 'runs.md',
  hunt: '../guides/hunt.md',
  maelstrom: '../guides/maelstrom.md',
  'maelstrom:doc': '../guides/maelstrom.md',
  'maelstrom:serve': '../guides/browser.md#browsing-runs',
  merge: '../guides/project.md#sharding',
  new: '../guides/project.md#templates',
  page: '../guides/browser.md#the-playground',
  replica: '../store/replica.md',
  'runs:add': '../guides/browser.md#browsing-runs',
  serve: '../guides/browser.md#browsing-runs',
  shrink: '../guides/debugging.md#4-shrink-the-run',
  targets: 'targets.md',
};

/** The flags that a page defines, by command and by the link to the page. The reference only indexes them. */
export const DEFINED_ELSEWHERE: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  fuzz: {
    '[Compose](../guides/compose.md)': 'setup allow-outbound group aim spare failover',
    '[Exact replay](../guides/exact.md)': 'exact guest-file',
    '[Faults](faults.md)': 'nemesis nemesis-after nemesis-interval adaptive upgrade-to',
    '[Hunting for bugs](../guides/hunt.md)': 'known',
    '[Kubernetes](../guides/kubernetes.md)':
      'kubernetes context namespace selector agent-image yes',
    '[Regions](../store/regions.md)': 'regions',
    '[Remote hosts](../guides/hosts.md)': 'hosts',
    '[Runs](runs.md)':
      'runtime max-outage log-pattern panic-pattern skip-initial-check allow-missing-faults',
    '[Suites](../guides/suites.md)': 'suite template suite-timeout assertions',
    '[Targets](targets.md)': 'bin image arg allow-store-wide',
    '[URLs](urls.md)': 'ca cert tls-key',
    '[Using hermes in your project](../guides/project.md)': 'shard',
    '[Workloads](workloads.md)': 'workload races value-size checker model',
  },
  hunt: { '[Hunting for bugs](../guides/hunt.md)': 'shard jobs known' },
  check: {
    '[Checkers](checkers.md)':
      'model checker require-proof total-amount allow-negative-balances lossy-dequeues allow-duplicates',
    '[History formats](histories.md)': 'init independent map assume nil-read timed-out join',
  },
  bench: { '[Benchmarks](../store/bench.md)': 'request-file figures cpus' },
  convert: { '[History formats](histories.md)': 'map assume' },
  replica: {
    '[Running replicas manually](../store/replica.md)':
      'config acceptors bootstrap drop-root time-scale',
  },
};

/** The description of each of these commands only elaborates on its summary and its flags. */
const SELF_EXPLANATORY = [
  'cluster:down',
  'cluster:resume',
  'cluster:status',
  'doctor',
  'maelstrom:demo',
  'report',
  'runs',
  'runs:open',
];

/** Maelstrom's own documentation describes these flags of `maelstrom test`. */
const MAELSTROM_FLAGS =
  'node-count node nodes nodes-file concurrency time-limit rate nemesis-interval latency latency-dist availability topology consistency-models key-count max-txn-length max-writes-per-key test-count log-stderr log-net-send log-net-recv logging-json';

/** These flags mean the same as those of `fuzz`, although their help is worded differently. */
const AS_IN_FUZZ: Readonly<Record<string, string>> = {
  bench: 'regions',
  'cluster:up': 'protocol mode hosts cpus time-scale bug target bin image arg client trace',
  findings: 'store',
  replica: 'protocol bug option',
};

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
  const title = escapeMarkdown(capitalize(summary));
  const page = PAGES[command.id];
  const pages = Object.entries(DEFINED_ELSEWHERE[command.id] ?? {});
  const inherited = command.id === 'maelstrom:test' ? MAELSTROM_FLAGS.split(' ') : [];
  const indexed = [...pages.flatMap(([, names]) => names.split(' ')), ...inherited];
  const described = listFlags(command).filter(({ name }) => !indexed.includes(name));
  const isDescribed = page === undefined && !SELF_EXPLANATORY.includes(command.id);
  const byOwner = Map.groupBy(described, (flag) => findOwner(command, flag, all));
  const groups = Map.groupBy(byOwner.get(command) ?? [], (flag) => flag.helpGroup);
  byOwner.delete(command);
  return [
    `## hermes ${commandName(command)}`,
    renderUsage(command),
    page === undefined ? `${title}.` : `[${title}](${page}).`,
    isDescribed ? escapeMarkdown(omitConventions(description)) : '',
    ...aliases.map((alias) => `\`hermes ${alias}\` is an alias.`),
    Object.values(command.args)
      .map(describeArgument)
      .map((line) => line.replace(COMMON_ARGUMENT, 'Takes an optional $1.'))
      .join('\n'),
    pages
      .map(([link, names]) => `- ${link} explains \`--${names.replaceAll(' ', '`, `--')}\`.`)
      .join('\n'),
    inherited.length > 0
      ? `These flags work as in Maelstrom: \`--${inherited.join('`, `--')}\`.`
      : '',
    ...[...groups].flatMap(([group, flags]) => [
      group === undefined ? '' : `### ${capitalize(group.toLowerCase())} flags`,
      flags.map(describeFlag).join('\n'),
    ]),
    [...byOwner].flatMap(([owner, flags]) => referTo(owner, flags, command)).join('\n'),
  ];
}

/** Returns the first command that has the flag with the same meaning and default. */
function findOwner(
  command: Command.Loadable,
  flag: Flag,
  all: readonly Command.Loadable[],
): Command.Loadable {
  const isAsInFuzz = AS_IN_FUZZ[command.id]?.split(' ').includes(flag.name) === true;
  const owner = all.find(({ id, flags }) => {
    if (isAsInFuzz) return id === 'fuzz';
    const other = flags[flag.name];
    return other !== undefined && !other.hidden && describeFlag(other) === describeFlag(flag);
  });
  return owner ?? command;
}

/** Lists the flags that the command shares with the owner, or those that it lacks if they are fewer. */
function referTo(
  owner: Command.Loadable,
  flags: readonly Flag[],
  command: Command.Loadable,
): string[] {
  const link = `[${commandName(owner)}](#hermes-${owner.id.replaceAll(':', '-')})`;
  const shared = flags.filter(({ name }) => !COMMON_FLAGS.includes(name));
  const lacking = listFlags(owner).filter(({ name }) => !(name in command.flags));
  if (shared.length === 0) return [];
  return lacking.length > 0 && lacking.length < shared.length
    ? [`Also accepts the flags of ${link}, except ${listNames(lacking)}.`]
    : [`See ${link} for ${listNames(shared)}.`];
}

function omitConventions(text: string): string {
  return CONVENTIONS.reduce((rest, convention) => rest.replace(convention, ''), text);
}

/** Most commands declare no usage, because the list of their arguments says the same. */
function renderUsage({ usage = [] }: Command.Loadable): string {
  return [usage]
    .flat()
    .map((line) => `    hermes ${omitConventions(line)}`)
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
  const text = omitConventions(
    ('summary' in input ? input.summary : undefined) ?? input.description ?? '',
  );
  const options = ('options' in input ? input.options : undefined) ?? [];
  const defaults = ('default' in input ? [input.default].flat() : []).filter(
    (value) => typeof value === 'string' || typeof value === 'number',
  );
  const notes = [
    ...(options.some((option) => !new RegExp(`\\b${option}\\b`).test(text))
      ? [`one of ${options.join(', ')}`]
      : []),
    ...(defaults.length > 0 ? [`default: ${defaults.join(', ')}`] : []),
  ];
  return escapeMarkdown(notes.length > 0 ? `${text} (${notes.join('; ')})` : text);
}

const isGlobal = (flag: Flag): boolean => flag.helpGroup === 'GLOBAL';
const listFlags = ({ flags }: Command.Loadable): Flag[] =>
  Object.values(flags).filter((flag) => !flag.hidden && !isGlobal(flag));
const listNames = (flags: readonly Flag[]): string =>
  flags.map(({ name }) => `\`--${name}\``).join(', ');
const commandName = ({ id }: Command.Loadable): string => id.replaceAll(':', ' ');
const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
const escapeMarkdown = (text: string): string => text.replaceAll(/[*<]/g, '\\$&');
