/** Steps through one transaction of a SQL workload, without doing any I/O itself. */
import { WorkloadError } from '../../base/client-error.ts';
import { random } from '../../base/random.ts';
import { getVariable, isNumeric, isTrue, type SqlValue, type Variables } from './expression.ts';
import { type Command, type Script, scriptError, type Statement } from './script.ts';
import type { SqlAccess, SqlRows } from './sql-access.ts';

/** One execution of a transaction. The seed determines its random values. */
export interface Invocation {
  readonly name: string;
  readonly key: number;
  readonly seed: number;
}

export interface BoundStatement extends Statement {
  readonly values: readonly SqlValue[];
}

export function bind(file: string, statement: Statement, variables: Variables): BoundStatement {
  const values = atLine(file, statement, () =>
    statement.variables.map(({ name, isQuoted }) => {
      const value = getVariable(variables, name);
      return isQuoted && value !== null ? String(value) : value;
    }),
  );
  return { ...statement, values };
}

/** Yields each statement and receives its result. It returns the variables that the transaction set. */
export function* interpret(
  { file, transactions }: Script,
  { name, key, seed }: Invocation,
): Generator<BoundStatement, Variables, SqlRows> {
  const source = random(seed);
  const given = new Map<string, SqlValue>([
    ['key', key],
    ['scale', 1],
    ['client_id', seed],
  ]);
  const variables = new Map(given);
  /** The state of each enclosing `\if`: in its chosen branch, before it, or with no branch left to choose. */
  const branches: ('active' | 'waiting' | 'done')[] = [];
  for (const command of transactions.get(name) ?? []) {
    const isActive = branches.every((state) => state === 'active');
    const evaluate = (): SqlValue =>
      'value' in command ? atLine(file, command, () => command.value(variables, source)) : true;
    const choose = (): 'active' | 'waiting' =>
      atLine(file, command, () => isTrue(evaluate())) ? 'active' : 'waiting';
    if (command.type === 'if') branches.push(isActive ? choose() : 'done');
    else if (command.type === 'elif' || command.type === 'else')
      branches.push(branches.pop() === 'waiting' ? choose() : 'done');
    else if (command.type === 'endif') branches.pop();
    else if (command.type === 'set' && isActive) variables.set(command.name, evaluate());
    else if (command.type === 'sql' && isActive) {
      const { columns = [], rows } = yield bind(file, command, variables);
      if (command.prefix === undefined) continue;
      if (rows.length !== 1)
        throw scriptError(
          file,
          command.line,
          `\\gset expects one row, but the query returned ${rows.length}`,
          'An aggregate such as count(*) or max() always returns one row.',
        );
      columns.forEach((column, i) =>
        variables.set(`${command.prefix}${column}`, rows[0]?.[i] ?? null),
      );
    }
  }
  return new Map([...variables].filter(([each]) => !given.has(each)));
}

function atLine<T>(file: string, { line }: Command, evaluate: () => T): T {
  try {
    return evaluate();
  } catch (error) {
    throw error instanceof WorkloadError
      ? error
      : scriptError(file, line, (error as Error).message);
  }
}

/** Returns the text with placeholders. PostgreSQL cannot infer the types in `$1 - $2`, so numbers are cast. */
export function withPlaceholders(
  statement: BoundStatement,
  dialect: SqlAccess<never>['dialect'],
): string {
  return substitute(statement, (value, isNumber, i) => {
    if (dialect === 'mysql') return '?';
    const isInt32 = (Number(value) | 0) === Number(value) && !String(value).includes('.');
    const type = isInt32 ? 'integer' : String(value).includes('.') ? 'numeric' : 'bigint';
    return isNumber ? `($${i + 1}::${type})` : `$${i + 1}`;
  });
}

/** Returns the statement as a person would type it. It is only displayed. */
export function withLiterals(statement: BoundStatement): string {
  const text = substitute(statement, (value, isNumber) => {
    if (isNumber) return Number(value) < 0 ? `(${value})` : String(value);
    return typeof value === 'string'
      ? `'${value.replaceAll("'", "''")}'`
      : String(value).toUpperCase();
  });
  return `${text.replaceAll(/\s*\n\s*/g, ' ')};`;
}

function substitute(
  { parts, variables, values }: BoundStatement,
  format: (value: SqlValue, isNumber: boolean, index: number) => string,
): string {
  const texts = values.map((value, i) =>
    format(value, isNumeric(value) && variables[i]?.isQuoted === false, i),
  );
  return parts.map((part, i) => `${part}${texts[i] ?? ''}`).join('');
}

export function formatVariables(variables: Iterable<readonly [string, SqlValue]>): string {
  return Array.from(variables, ([name, value]) => `${name} = ${value ?? 'NULL'}`).join(', ');
}
