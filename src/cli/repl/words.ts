/** The REPL's commands, with their help and completion. Any other input is sent to the replica. */
import { wrap } from '../../base/wrap.ts';
import { COMMANDS } from '../../kv/resp/resp-table.ts';

export interface Word {
  readonly word: string;
  /** A one-letter abbreviation. */
  readonly short?: string;
  readonly takes: string;
  readonly does: string;
}

/** The commands that the REPL executes itself. */
export const OWN_WORDS = [
  { word: 'read', short: 'r', takes: 'KEY', does: 'read a key' },
  { word: 'write', short: 'w', takes: 'KEY VALUE', does: 'write a key' },
  {
    word: 'cas',
    short: 'c',
    takes: 'KEY OLD NEW',
    does: 'write NEW if the value is OLD (nil if absent)',
  },
  { word: 'connect', takes: 'NODE', does: 'switch to another node' },
  { word: 'trace', takes: 'on|off', does: 'trace every node, for hermes diagram' },
  { word: 'help', takes: '[COMMAND]', does: 'list the commands, or describe one' },
  { word: 'quit', short: 'q', takes: '', does: 'exit; the cluster keeps running' },
] as const satisfies readonly Word[];

/** The `hermes cluster` subcommands, which apply to the REPL's cluster. */
export const CLUSTER_WORDS = [
  { word: 'status', takes: '', does: "show each node's state, view and key count" },
  { word: 'partition', takes: 'n1 / n2 n3', does: 'partition the network between the groups' },
  { word: 'fault', takes: 'KIND[:SHAPE] …', does: 'inject any other fault' },
  { word: 'heal', takes: '', does: 'heal all faults' },
  { word: 'pause', takes: 'NODE', does: 'pause a node (SIGSTOP)' },
  { word: 'resume', takes: 'NODE', does: 'resume a paused node' },
  { word: 'kill', takes: 'NODE', does: 'kill a node (SIGKILL)' },
  { word: 'restart', takes: 'NODE', does: 'restart a node' },
  { word: 'join', takes: '[--node NODE]', does: 'add a new node, or one that left' },
  { word: 'leave', takes: 'NODE', does: 'remove a node gracefully' },
  { word: 'replace', takes: 'NODE', does: 'replace a node with a new one' },
  { word: 'logs', takes: '[NODE]', does: "show the end of a node's log" },
] as const satisfies readonly Word[];

export type OwnWord = (typeof OWN_WORDS)[number]['word'];

/** Resolves a built-in command from its name or abbreviation. */
export function ownWord(typed: string): OwnWord | undefined {
  const lower = typed.toLowerCase();
  const found = OWN_WORDS.find((entry: Word) => entry.word === lower || entry.short === lower);
  return found?.word ?? (lower === '?' ? 'help' : lower === 'exit' ? 'quit' : undefined);
}

export function isClusterWord(typed: string): boolean {
  return CLUSTER_WORDS.some(({ word }) => word === typed.toLowerCase());
}

/** Lists all commands, or describes one. Returns undefined for an unknown command. */
export function helpText(about: string | undefined): string | undefined {
  if (about !== undefined) return commandHelp(about);
  const commands = [...COMMANDS.keys()].map((name) => name.toUpperCase()).join(' ');
  return [
    'REPL commands:',
    ...OWN_WORDS.map(line),
    'Cluster commands (as in hermes cluster …):',
    ...CLUSTER_WORDS.map(line),
    'Replica commands (as from any Redis client):',
    ...wrap(commands, 76).map((row) => `  ${row}`),
  ].join('\n');
}

function commandHelp(about: string): string | undefined {
  const word = [...OWN_WORDS, ...CLUSTER_WORDS].find(
    (entry: Word) => entry.word === about || entry.short === about,
  );
  if (word !== undefined) return line(word).trimStart();
  const command = COMMANDS.get(about.toLowerCase());
  return command && `${command.name.toUpperCase()}  ${command.summary}`;
}

function line({ word, short, takes, does }: Word): string {
  const names = short === undefined ? word : `${word}, ${short}`;
  return `  ${`${names} ${takes}`.padEnd(26)}${does}`;
}

/** The commands that take node names. */
const TAKES_NODES: ReadonlySet<string> = new Set(
  [...OWN_WORDS, ...CLUSTER_WORDS].flatMap(({ word, takes }) =>
    /NODE|n1/.test(takes) ? word : [],
  ),
);

/** The fixed arguments of other commands. */
const CHOICES: ReadonlyMap<string, readonly string[]> = new Map([
  ['trace', ['on', 'off']],
  ['hermes', ['STATUS', 'VIEW', 'PEEK', 'VERBOSE', 'TRACE']],
]);

/**
 * Returns the completions and the text that they replace, as node:readline expects. `keys` are the keys used so far.
 */
export function complete(
  typed: string,
  nodes: readonly string[],
  keys: readonly string[],
): [string[], string] {
  const words = typed.trimStart().split(/\s+/);
  const begun = words.at(-1) ?? '';
  if (words.length <= 1) return [firstWords(begun), begun];
  const first = (words[0] ?? '').toLowerCase();
  const from = TAKES_NODES.has(first)
    ? nodes
    : first === 'help'
      ? firstWords('').map((word) => word.trimEnd())
      : (CHOICES.get(first) ?? (words.length === 2 ? keys : []));
  const matching = from.filter((word) => word.toLowerCase().startsWith(begun.toLowerCase()));
  return [matching.map((word) => `${word} `), begun];
}

function firstWords(begun: string): string[] {
  const own = [...OWN_WORDS, ...CLUSTER_WORDS].map(({ word }) => word);
  const lower = begun.toLowerCase();
  const commands = [...COMMANDS.keys()].filter((name) => !own.includes(name as OwnWord));
  // Completions keep the case that the user started with.
  const cased = begun !== lower ? commands.map((name) => name.toUpperCase()) : commands;
  return [...own, ...cased]
    .filter((word) => word.toLowerCase().startsWith(lower))
    .map((word) => `${word} `);
}
