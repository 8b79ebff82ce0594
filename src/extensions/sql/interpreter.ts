/** Steps through one transaction of a SQL workload, without doing any I/O itself. */
import { random } from '../../base/random.ts';
import { DEFAULT_SEED } from './functions.ts';
import type { Command, Script } from './script.ts';
import type { SqlRows } from '../../cluster/target/sql-access.ts';
import { atLine, bind, type BoundStatement, scriptError, type Statement } from './statement.ts';
import { isTrue, type SqlValue, type Variables } from './value.ts';

/** One execution of a transaction. The seed determines its random values. */
export interface Invocation {
  readonly name: string;
  readonly key: number;
  readonly seed: number;
  /** The client's index, which is pgbench's `:client_id`. */
  readonly client: number;
}

/** Yields each statement and receives its result. It returns the variables that distinguish this execution. */
export function* interpret(
  { file, text, transactions, variables: defined }: Script,
  { name, key, seed, client }: Invocation,
): Generator<BoundStatement, Variables, SqlRows> {
  const source = random(seed);
  const given = new Map<string, SqlValue>([
    ['key', BigInt(key)],
    ['scale', 1n],
    ['client_id', BigInt(client)],
    ['default_seed', DEFAULT_SEED],
    ['random_seed', DEFAULT_SEED],
    ...Object.entries(defined),
  ]);
  const variables = new Map(given);
  const evaluate = (command: Command): SqlValue =>
    'value' in command ? atLine(file, command.line, () => command.value(variables, source)) : true;
  const holds = (command: Command): boolean =>
    atLine(file, command.line, () => isTrue(evaluate(command)));
  let pipeline: number | undefined;
  /** The line of a compound query and the variables before it, which pgbench substitutes in all of its parts. */
  let compound: { readonly line: number; readonly variables: Variables } | undefined;
  for (const command of followBranches(transactions.get(name) ?? [], holds)) {
    if (command.type === 'set') variables.set(command.name, evaluate(command));
    else if (command.type !== 'sql')
      pipeline = command.type === 'endpipeline' ? undefined : command.line;
    else {
      if (command.isJoined) compound ??= { line: command.line, variables: new Map(variables) };
      const batch = pipeline ?? compound?.line;
      const statement = bind(file, command, compound?.variables ?? variables);
      const result = yield batch === undefined ? statement : { ...statement, batch };
      for (const entry of listAssignments(file, command, result)) variables.set(...entry);
      if (!command.isJoined) compound = undefined;
    }
  }
  if (text.includes(':client_id')) given.delete('client_id');
  return new Map([...variables].filter(([each, value]) => given.get(each) !== value));
}

/** Yields the commands in the chosen branches. Each condition is evaluated only when it is reached. */
function* followBranches(
  commands: readonly Command[],
  holds: (condition: Command) => boolean,
): Generator<Command> {
  /** The state of each enclosing `\if`: in its chosen branch, before it, or with no branch left to choose. */
  const branches: ('active' | 'waiting' | 'done')[] = [];
  for (const command of commands) {
    const isActive = branches.every((state) => state === 'active');
    const choose = (): 'active' | 'waiting' => (holds(command) ? 'active' : 'waiting');
    if (command.type === 'if') branches.push(isActive ? choose() : 'done');
    else if (command.type === 'elif' || command.type === 'else')
      branches.push(branches.pop() === 'waiting' ? choose() : 'done');
    else if (command.type === 'endif') branches.pop();
    else if (isActive) yield command;
  }
}

/** `\aset` takes the last row, and changes nothing if there is none. */
function listAssignments(
  file: string,
  { line, assignment }: Statement,
  { columns = [], rows, hex }: SqlRows,
): [string, SqlValue][] {
  if (assignment?.needsOneRow === true && rows.length !== 1)
    throw scriptError(
      file,
      line,
      `\\gset expects one row, but the query returned ${rows.length}`,
      'Use \\aset, or an aggregate such as count(*), which always returns one row.',
    );
  const row = rows.at(-1);
  if (assignment === undefined || row === undefined) return [];
  return columns.map((column, i) => {
    const text = row[i] ?? null;
    const digits = hex?.at(-1)?.[i];
    const value = text === null || digits === undefined ? text : { text, hex: digits };
    return [`${assignment.prefix}${column}`, value];
  });
}
