/** Parses a SQL workload: a set-up section, named transactions in pgbench's script syntax, and invariants. */
import { WorkloadError } from '../../base/client-error.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import { compileExpression, type Expression } from './expression.ts';

export interface Statement {
  readonly type: 'sql';
  readonly line: number;
  /** The text around the variables, so there is one part more than there are variables. */
  readonly parts: readonly string[];
  /** A quoted variable, `:'name'`, is sent as text even if it looks like a number. */
  readonly variables: readonly { readonly name: string; readonly isQuoted: boolean }[];
  /** The prefix of `\gset`, if it follows the statement. */
  readonly prefix?: string;
}

export type Command =
  | Statement
  | {
      readonly type: 'set';
      readonly line: number;
      readonly name: string;
      readonly value: Expression;
    }
  | { readonly type: 'if' | 'elif'; readonly line: number; readonly value: Expression }
  | { readonly type: 'else' | 'endif'; readonly line: number };

export interface Script {
  readonly file: string;
  /** The set-up statements that run once, and those that mention `:key` and run once for each key. */
  readonly setup: readonly Statement[];
  readonly keySetup: readonly Statement[];
  readonly transactions: ReadonlyMap<string, readonly Command[]>;
  readonly invariants: ReadonlyMap<string, Statement>;
  /** Whether every transaction mentions `:key`, so that a fresh key is as good as a fresh schema. */
  readonly isKeyed: boolean;
}

interface Section {
  readonly kind: string;
  readonly name: string;
  readonly line: number;
  readonly commands: Command[];
  mentionsKey: boolean;
}

const HEADER = /^--+ *(?:(set-?up)|(transaction|invariant):? +([\w-]+)):? *$/i;
/** Comments, quoted text, variables, meta-commands, and then any other text. A lone quote is not terminated. */
const TOKEN =
  /--.*|\/\*[^]*?\*\/|\b[eE]'(?:[^'\\]|\\[^])*'|'[^']*'|"[^"]*"|`[^`]*`|(\$\w*\$)[^]*?\1|(?<![\w:]):(?:[a-zA-Z_]\w*|'\w+')|\\(?:\\\n|.)*|\w+|[^]/g;
/** The harness gives these operations a meaning of its own. */
const RESERVED = ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete', 'txn', INVARIANTS];
const EXAMPLE = 'hermes new workload example.sql writes an example.';

export function scriptError(
  file: string,
  line: number,
  message: string,
  hint?: string,
): WorkloadError {
  return new WorkloadError(`${file}:${line}: ${message.replace(/\.?$/, '.')}`, hint);
}

export function mentionsKey({ variables }: Statement): boolean {
  return variables.some(({ name }) => name === 'key');
}

/** Throws a `WorkloadError` that names the line of the first mistake. */
export function parseScript(file: string, text: string): Script {
  const sections = splitSections(file, text.replaceAll(/\r\n?/g, '\n'));
  const ofKind = (kind: string): Section[] => sections.filter((section) => section.kind === kind);
  for (const kind of ['transaction', 'invariant'])
    if (ofKind(kind).length === 0)
      throw new WorkloadError(`${file} has no line "-- ${kind} NAME".`, EXAMPLE);
  for (const section of sections) {
    const problem = findProblem(section, sections);
    if (problem !== undefined) throw scriptError(file, ...problem);
  }
  const setup = ofKind('setup').flatMap(({ commands }) => commands as Statement[]);
  return {
    file,
    setup: setup.filter((statement) => !mentionsKey(statement)),
    keySetup: setup.filter(mentionsKey),
    transactions: new Map(ofKind('transaction').map(({ name, commands }) => [name, commands])),
    invariants: new Map(
      ofKind('invariant').map(({ name, commands }) => [name, commands[0] as Statement]),
    ),
    isKeyed: ofKind('transaction').every((section) => section.mentionsKey),
  };
}

function findProblem(
  section: Section,
  all: readonly Section[],
): [line: number, string] | undefined {
  const { kind, name, line, commands } = section;
  const meta = commands.find((command) => command.type !== 'sql' || command.prefix !== undefined);
  if (kind !== 'transaction' && meta !== undefined)
    return [meta.line, 'only transactions can have backslash commands'];
  if (kind === 'setup') return undefined;
  if (all.find((other) => other.kind === kind && other.name === name) !== section)
    return [line, `the ${kind} ${name} is defined twice`];
  if (kind === 'invariant')
    return commands.length === 1 ? undefined : [line, `the invariant ${name} must be one query`];
  if (RESERVED.includes(name))
    return [line, `hermes reserves the name ${name}; choose another, such as ${name}_row`];
  if (!commands.some(({ type }) => type === 'sql'))
    return [line, `the transaction ${name} has no statement`];
  const open: Command[] = [];
  for (const command of commands) {
    if (command.type === 'sql' || command.type === 'set') continue;
    const previous = command.type === 'if' ? command : open.pop();
    if (previous === undefined || (previous.type === 'else' && command.type !== 'endif'))
      return [command.line, `\\${command.type} has no matching \\if`];
    if (command.type !== 'endif') open.push(command);
  }
  return open[0] && [open[0].line, `\\${open[0].type} has no \\endif`];
}

function splitSections(file: string, text: string): Section[] {
  const sections: Section[] = [];
  let tokens: string[] = [];
  let [line, startLine] = [1, 1];
  const add = (command: Command): void => {
    const section = sections.at(-1);
    if (section === undefined)
      throw scriptError(
        file,
        command.line,
        'expected "-- setup", "-- transaction NAME" or "-- invariant NAME" before this line',
        EXAMPLE,
      );
    section.commands.push(command);
  };
  const endStatement = (prefix?: string): void => {
    if (tokens.length > 0)
      add({ ...toStatement(tokens, startLine), ...(prefix !== undefined && { prefix }) });
    else if (prefix !== undefined)
      throw scriptError(file, line, '\\gset must follow a query in place of its semicolon');
    tokens = [];
  };
  for (const [token] of text.matchAll(TOKEN)) {
    const [header, , kind = 'setup', name = ''] = HEADER.exec(token.trimEnd()) ?? [];
    const [, prefix] = /^\\gset\b *(\w*)/.exec(token) ?? [];
    if (header !== undefined || token === ';' || token.startsWith('\\')) endStatement(prefix);
    if (header !== undefined)
      sections.push({ kind: kind.toLowerCase(), name, line, commands: [], mentionsKey: false });
    else if (/^\\(?!gset\b|sleep\b)/.test(token)) add(parseMetaCommand(file, token, line));
    else if (/^['"`]$/.test(token))
      throw scriptError(file, line, `the quote ${token} is not closed`);
    else if (!/^(?:--|\\|;)/.test(token) && (tokens.length > 0 || !/^(?:\s|\/\*)/.test(token))) {
      if (tokens.length === 0) startLine = line;
      tokens.push(token);
    }
    if (/^(?:\\.*)?:'?key\b/.test(token))
      Object.assign(sections.at(-1) ?? {}, { mentionsKey: true });
    line += token.split('\n').length - 1;
  }
  endStatement();
  return sections;
}

function toStatement(tokens: readonly string[], line: number): Statement {
  const parts = [''];
  const variables = [];
  for (const token of tokens) {
    const [, quote, name] = /^:('?)(\w+)/.exec(token) ?? [];
    if (name === undefined) parts.push(`${parts.pop()}${token}`);
    else {
      variables.push({ name, isQuoted: quote !== '' });
      parts.push('');
    }
  }
  return { type: 'sql', line, parts: parts.with(-1, parts.at(-1)?.trimEnd() ?? ''), variables };
}

function parseMetaCommand(file: string, token: string, line: number): Command {
  const text = token.replaceAll('\\\n', ' ').replace(/\s--\s[^']*$/, '');
  const [, type = '', rest = ''] = /^\\(\w*)(.*)$/.exec(text) ?? [];
  try {
    if (type === 'else' || type === 'endif') return { type, line };
    if (type === 'if' || type === 'elif') return { type, line, value: compileExpression(rest) };
    if (type !== 'set')
      throw new Error(
        `\\${type} is not supported; use \\set, \\gset, \\if, \\elif, \\else or \\endif`,
      );
    const [, name, value = ''] = /^\s+(\w+)\s(.*)$/.exec(rest) ?? [];
    if (name === undefined) throw new Error('expected \\set NAME EXPRESSION');
    return { type, line, name, value: compileExpression(value) };
  } catch (error) {
    throw scriptError(file, line, (error as Error).message);
  }
}
