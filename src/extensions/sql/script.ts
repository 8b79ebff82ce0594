/** Parses a SQL workload: a set-up section, named transactions in pgbench's script syntax, and invariants. */
import { WorkloadError } from '../../base/client-error.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import { compileExpression, type Expression } from './expression.ts';
import { type MetaCommand, scan } from './scanner.ts';
import { EXAMPLE, type Section, splitSections } from './sections.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';
import {
  atLine,
  formatReference,
  mentionsKey,
  type Reference,
  scriptError,
  type Statement,
} from './statement.ts';
import { BEGIN } from './statement-kinds.ts';

export type Command =
  | Statement
  | {
      readonly type: 'set';
      readonly line: number;
      readonly name: string;
      readonly value: Expression;
    }
  | { readonly type: 'if' | 'elif'; readonly line: number; readonly value: Expression }
  | { readonly type: (typeof PLAIN_COMMANDS)[number]; readonly line: number };

/** The values that `--define` gives to variables. */
export type Definitions = Readonly<Record<string, string>>;

/** Describes something that affects the transactions in production, but is missing from the sandbox. */
export type Omission = Readonly<Record<'problem' | 'remedy', string>>;

export interface Script {
  readonly file: string;
  readonly text: string;
  readonly dialect: Dialect;
  readonly variables: Definitions;
  /** The set-up statements that run once, and those that mention `:key` and run once for each key. */
  readonly setup: readonly Statement[];
  readonly keySetup: readonly Statement[];
  readonly transactions: ReadonlyMap<string, readonly Command[]>;
  /** The names of the transactions that are `-- script` sections, to which hermes adds no BEGIN. */
  readonly autocommitted: ReadonlySet<string>;
  readonly invariants: ReadonlyMap<string, Statement>;
  /** Whether every transaction mentions `:key`, so that a fresh key is as good as a fresh schema. */
  readonly isKeyed: boolean;
  /** Whether any part of the file mentions `:key`. */
  readonly hasKey: boolean;
  /** The first set-up of a run determines this, and the header of its history depends on it. */
  supplement?: { readonly omissions: readonly Omission[]; readonly propagatesWrites: boolean };
}

const PLAIN_COMMANDS = ['else', 'endif', 'startpipeline', 'syncpipeline', 'endpipeline'] as const;
/** pg_dump writes these commands of psql. Only `\connect` matters, because it selects a database. */
const DUMP_COMMANDS = /^(?:restrict|unrestrict|encoding|connect|c)$/;
/** The runner gives these operations a meaning of its own. */
const RESERVED = ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete', 'txn', INVARIANTS];

/** Throws a `WorkloadError` that names the line of the first mistake. */
export function parseScript(
  file: string,
  text: string,
  dialect: Dialect,
  variables: Definitions = {},
): Script {
  const sections = splitSections(file, scan(file, text.replaceAll(/\r\n?/g, '\n'), dialect));
  const ofKind = (kind: string): Section[] => sections.filter((section) => section.kind === kind);
  for (const kind of ['transaction', 'invariant'])
    if (ofKind(kind).length === 0)
      throw new WorkloadError(`${file} has no line "-- ${kind} NAME".`, EXAMPLE);
  for (const section of sections) {
    const problem = findProblem(section, sections);
    if (problem !== undefined) throw scriptError(file, ...problem);
  }
  const setup = parseSetup(ofKind('setup'), ofKind('transaction'), variables);
  return {
    file,
    text,
    dialect,
    variables,
    setup: setup.filter((statement) => !mentionsKey(statement)),
    keySetup: setup.filter(mentionsKey),
    transactions: new Map(ofKind('transaction').map((each) => [each.name, compile(file, each)])),
    autocommitted: new Set(sections.filter(({ isScript }) => isScript).map(({ name }) => name)),
    invariants: new Map(
      ofKind('invariant').map(({ name, items }) => [name, items[0] as Statement]),
    ),
    isKeyed: ofKind('transaction').every(usesKey),
    hasKey:
      setup.some(mentionsKey) || sections.some((each) => each.kind !== 'setup' && usesKey(each)),
  };
}

export function listStatements({ transactions }: Script): Statement[] {
  return [...transactions.values()].flat().filter((command) => command.type === 'sql');
}

/** Returns the names of the transactions to which hermes adds BEGIN and COMMIT. */
export function listWrappedTransactions({ transactions, autocommitted }: Script): string[] {
  const isBegin = (command: Command): boolean => command.type === 'sql' && BEGIN.test(command.code);
  return [...transactions.keys()].filter(
    (name) => !autocommitted.has(name) && !transactions.get(name)?.some(isBegin),
  );
}

export function listAllStatements(script: Script): Statement[] {
  const { setup, keySetup, invariants } = script;
  return [...setup, ...keySetup, ...listStatements(script), ...invariants.values()];
}

/** A script that first sets `:key` has its own variable of that name. */
function usesKey({ items }: Section): boolean {
  const first = items.find((item) =>
    item.type === 'sql' ? mentionsKey(item) : /(?:^|:)key\b/.test(item.argument),
  );
  return first !== undefined && (first.type === 'sql' || /:key\b/.test(first.argument));
}

/** The data of a dump may contain `:key`, so in quotes it is a variable only if the transactions use it like that. */
function parseSetup(
  sections: readonly Section[],
  transactions: readonly Section[],
  variables: Definitions,
): Statement[] {
  const isQuotedKey = (part: string | Reference): boolean =>
    typeof part !== 'string' && part.name === 'key' && part.quote !== '';
  const quotesKey = transactions.some(({ items }) =>
    items.some((item) => item.type === 'sql' && item.parts.some(isQuotedKey)),
  );
  const resolve = (part: string | Reference): string | Reference =>
    typeof part === 'string' ||
    Object.hasOwn(variables, part.name) ||
    (part.name === 'key' && (quotesKey || part.quote === ''))
      ? part
      : formatReference(part);
  return sections
    .flatMap(({ items }) => items)
    .flatMap((item): Statement[] => {
      if (item.type === 'sql') return [{ ...item, parts: item.parts.map(resolve) }];
      const connect: Statement = { type: 'sql', line: item.line, parts: [], code: '\\connect' };
      return item.name.startsWith('c') ? [connect] : [];
    });
}

function findProblem(
  section: Section,
  all: readonly Section[],
): [line: number, string] | undefined {
  const { kind, name, line, items } = section;
  const meta = items.find((item) =>
    item.type === 'sql'
      ? item.assignment !== undefined
      : kind !== 'setup' || !DUMP_COMMANDS.test(item.name),
  );
  if (kind !== 'transaction' && meta !== undefined)
    return [meta.line, 'only transactions can have backslash commands'];
  if (kind === 'setup') return undefined;
  if (all.find((other) => other.kind === kind && other.name === name) !== section)
    return [line, `the ${kind} ${name} is defined twice`];
  if (kind === 'invariant')
    return items.length === 1 ? undefined : [line, `the invariant ${name} must be one query`];
  if (RESERVED.includes(name))
    return [line, `hermes reserves the name ${name}; choose another, such as ${name}_row`];
  if (!items.some(({ type }) => type === 'sql'))
    return [line, `the transaction ${name} has no statement`];
  return findUnmatchedBranch(items.filter((item) => item.type === 'meta'));
}

function findUnmatchedBranch(commands: readonly MetaCommand[]): [line: number, string] | undefined {
  const open: MetaCommand[] = [];
  for (const command of commands.filter(({ name }) => /^(?:if|elif|else|endif)$/.test(name))) {
    const previous = command.name === 'if' ? command : open.pop();
    if (previous === undefined || (previous.name === 'else' && command.name !== 'endif'))
      return [command.line, `\\${command.name} has no matching \\if`];
    if (command.name !== 'endif') open.push(command);
  }
  return open[0] && [open[0].line, `\\${open[0].name} has no \\endif`];
}

function compile(file: string, { items }: Section): Command[] {
  return items
    .filter((item) => item.type === 'sql' || item.name !== 'sleep')
    .map((item) => (item.type === 'sql' ? item : atLine(file, item.line, () => compileMeta(item))));
}

function compileMeta({ line, name: type, argument }: MetaCommand): Command {
  const plain = PLAIN_COMMANDS.find((each) => each === type);
  if (plain !== undefined && !/^(?:--|$)/.test(argument))
    throw new Error(`\\${type} takes no argument`);
  if (plain !== undefined) return { type: plain, line };
  if (type === 'if' || type === 'elif') return { type, line, value: compileLine(argument) };
  if (type !== 'set') throw new Error(`\\${type} is not supported`);
  const [, name, value = ''] = /^([\w\u0080-\uffff]+)\s(.*)$/.exec(argument) ?? [];
  if (name === undefined) throw new Error('expected \\set NAME EXPRESSION');
  return { type, line, name, value: compileLine(value) };
}

/** pgbench reads `--` as two signs, so it starts a comment only if the line is not an expression otherwise. */
function compileLine(text: string): Expression {
  try {
    return compileExpression(text);
  } catch {
    return compileExpression(text.replace(/\s--\s[^']*$/, ''));
  }
}
