/** Compiles the expressions of `\set` and `\if`, which follow pgbench. Strings in single quotes are an extension. */
import type { Random } from '../../base/random.ts';
import { FUNCTIONS, type Operation, OPERATORS } from './functions.ts';
import {
  getVariable,
  inferType,
  isNumber,
  isTrue,
  type Numeric,
  type SqlValue,
  toNumber,
  toText,
  type Variables,
} from './value.ts';

/** Throws an `Error` if a variable is not set or an operand has the wrong type. */
export type Expression = (variables: Variables, random: Random) => SqlValue;

const TOKEN =
  /\s*((?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|:?[\w\u0080-\uffff]+|'(?:[^']|'')*'|<>|<<|>>|[<>!]=|\S)/giy;
const CONSTANTS: ReadonlyMap<string, SqlValue> = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
]);

/** The operators, from the lowest precedence to the highest. */
const LEVELS = [
  ['or'],
  ['and'],
  ['not'],
  ['is', 'isnull', 'notnull'],
  ['=', '<>', '!=', '<', '<=', '>', '>='],
  ['|', '#', '&', '<<', '>>', '~'],
  ['+', '-'],
  ['*', '/', '%'],
];

/** Throws an `Error` for a syntax error. */
export function compileExpression(text: string): Expression {
  const parser = new Parser(Array.from(text.trimEnd().matchAll(TOKEN), ([, token = '']) => token));
  const expression = parser.parse();
  parser.expect('');
  // pgbench gives every result a type, but a quoted string such as '007' must stay text.
  return text.includes("'") ? expression : (...scope) => inferType(expression(...scope));
}

function findLevel(operator: string): number {
  return LEVELS.findIndex((operators) => operators.includes(operator));
}

class Parser {
  readonly #tokens: string[];

  constructor(tokens: string[]) {
    this.#tokens = tokens;
  }

  /** Parses an operand and the operators after it whose precedence is at least `level`. */
  parse(level = 0): Expression {
    let left = this.#parseOperand();
    for (;;) {
      const name = this.#tokens[0]?.toLowerCase() ?? '';
      if (findLevel(name) < level || name === 'not' || name === '~') return left;
      this.#tokens.shift();
      left = /^is|^notnull/.test(name)
        ? this.#parseTest(name, left)
        : combine(name, left, this.parse(findLevel(name) + 1));
    }
  }

  /** The empty token stands for the end. */
  expect(token: string): void {
    if (this.#accept(token)) return;
    const [found] = this.#tokens;
    throw new Error(
      `expected ${token || 'the end of the line'}, but found ${found ?? 'the end of the line'}`,
    );
  }

  #accept(token: string): boolean {
    const matches = (this.#tokens[0] ?? '').toLowerCase() === token;
    if (matches) this.#tokens.shift();
    return matches;
  }

  #parseTest(name: string, operand: Expression): Expression {
    const isNegated = name === 'is' ? this.#accept('not') : name === 'notnull';
    const expected =
      name === 'is' ? CONSTANTS.get(this.#tokens.shift()?.toLowerCase() ?? '') : null;
    if (expected === undefined) throw new Error('expected NULL, TRUE or FALSE after IS');
    return (...scope) => (inferType(operand(...scope)) === expected) !== isNegated;
  }

  #parseOperand(): Expression {
    const token = this.#tokens.shift() ?? 'the end of the line';
    const word = token.toLowerCase();
    if (token === '+') return this.#parseOperand();
    if (token === '-') return combine('-', () => 0n, this.#parseOperand());
    if (token === '~') return combine('#', () => -1n, this.parse(findLevel(token) + 1));
    if (word === 'not') return negate(this.parse(findLevel(word)));
    if (/^\.?\d/.test(token)) return () => toNumber(word);
    if (/^'.*'$/s.test(token)) return () => token.slice(1, -1).replaceAll("''", "'");
    if (/^:./.test(token)) return (variables) => getVariable(variables, token.slice(1));
    if (CONSTANTS.has(word)) return () => CONSTANTS.get(word) ?? null;
    if (word === 'case') return this.#parseCase();
    if (/^\w+$/.test(token) && this.#accept('(')) return this.#parseCall(word);
    if (token !== '(') throw new Error(`expected a number or a :variable, but found ${token}`);
    const inner = this.parse();
    this.expect(')');
    return inner;
  }

  #parseCase(): Expression {
    if (!this.#accept('when')) {
      const otherwise = this.#accept('else') ? this.parse() : () => null;
      this.expect('end');
      return otherwise;
    }
    const condition = this.parse();
    this.expect('then');
    const value = this.parse();
    const rest = this.#parseCase();
    return (...scope) => (isTrue(condition(...scope)) ? value : rest)(...scope);
  }

  #parseCall(name: string): Expression {
    const [min = 0, max = 0, operation] = FUNCTIONS.get(name) ?? [];
    if (operation === undefined)
      throw new Error(`unknown function ${name}; use ${[...FUNCTIONS.keys()].join(', ')}`);
    const operands = this.#tokens[0] === ')' ? [] : [this.parse()];
    while (this.#accept(',')) operands.push(this.parse());
    this.expect(')');
    if (operands.length < min || operands.length > max)
      throw new Error(`${name} has the wrong number of arguments`);
    return name === 'debug' ? (operands[0] as Expression) : apply(operation, operands);
  }
}

function negate(operand: Expression): Expression {
  return (...scope) => {
    const value = inferType(operand(...scope));
    return value === null ? null : !isTrue(value);
  };
}

function apply(operation: Operation, operands: readonly Expression[]): Expression {
  return (variables, random) => {
    const values = operands.map((operand) => inferType(operand(variables, random)));
    return values.includes(null) ? null : operation(values.map(toNumber), random);
  };
}

function combine(name: string, left: Expression, right: Expression): Expression {
  const operation = OPERATORS[name];
  if (operation !== undefined) return apply(operation, [left, right]);
  return (...scope) => {
    const a = left(...scope);
    if (inferType(a) === null) return null;
    const isLogical = name === 'and' || name === 'or';
    if (isLogical && isTrue(a) === (name === 'or')) return isTrue(a);
    const b = right(...scope);
    if (inferType(b) === null) return null;
    return isLogical ? isTrue(b) : compare(name, toComparable(a, b));
  };
}

function compare(name: string, [a, b]: [Numeric, Numeric] | [string, string]): boolean {
  if (name === '<>' || name === '!=') return a !== b;
  return (
    (name.includes('=') && a === b) ||
    (name.includes('<') && a < b) ||
    (name.includes('>') && a > b)
  );
}

function toComparable(a: SqlValue, b: SqlValue): [Numeric, Numeric] | [string, string] {
  if (typeof a === 'boolean' || typeof b === 'boolean')
    return [Number(isTrue(a)), Number(isTrue(b))];
  const x = inferType(a);
  const y = inferType(b);
  if (!isNumber(x) || !isNumber(y)) return [toText(a), toText(b)];
  return typeof x === typeof y ? [x, y] : [Number(x), Number(y)];
}
