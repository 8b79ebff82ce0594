/** Compiles the expressions of `\set` and `\if`, which follow pgbench. Strings in single quotes are an extension. */
import type { Random } from '../../base/random.ts';

/** A value from the database stays a string, so that it loses no digits. */
export type SqlValue = number | string | boolean | null;
export type Variables = ReadonlyMap<string, SqlValue>;

/** Throws an `Error` if a variable is not set or an operand has the wrong type. */
export type Expression = (variables: Variables, random: Random) => SqlValue;

type Operation = (operands: number[], random: Random) => SqlValue;

const TOKEN = /\s*(\d+\.?\d*(?:e[-+]?\d+)?|:?\w+|'(?:[^']|'')*'|<>|[<>!]=|\S)/giy;
const CONSTANTS: ReadonlyMap<string, SqlValue> = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
]);

/** The binary operators, from the lowest precedence to the highest. */
const LEVELS = [
  ['or'],
  ['and'],
  ['not'],
  ['is'],
  ['=', '<>', '!=', '<', '<=', '>', '>='],
  ['+', '-'],
  ['*', '/', '%'],
];

const remainder: Operation = ([a = 0, b = 0]) => a % requireDivisor(b);
const ARITHMETIC: Readonly<Record<string, Operation>> = {
  '+': ([a = 0, b = 0]) => a + b,
  '-': ([a = 0, b = 0]) => a - b,
  '*': ([a = 0, b = 0]) => a * b,
  '/': ([a = 0, b = 0]) =>
    ([a, b].every(Number.isInteger) ? Math.trunc : Number)(a / requireDivisor(b)),
  '%': remainder,
};

/** Each function has its number of arguments, or 0 for any number. */
const FUNCTIONS: ReadonlyMap<string, readonly [arity: number, Operation]> = new Map([
  ['random', [2, ([low = 0, high = 0], random) => drawInteger(random, low, high)]],
  ['abs', [1, ([a = 0]) => Math.abs(a)]],
  ['int', [1, ([a = 0]) => Math.trunc(a)]],
  ['mod', [2, remainder]],
  ['pow', [2, ([a = 0, b = 0]) => a ** b]],
  ['least', [0, (operands) => Math.min(...operands)]],
  ['greatest', [0, (operands) => Math.max(...operands)]],
]);

/** Throws an `Error` for a syntax error. */
export function compileExpression(text: string): Expression {
  const parser = new Parser(Array.from(text.trimEnd().matchAll(TOKEN), ([, token = '']) => token));
  const expression = parser.parse();
  parser.expect('');
  return expression;
}

class Parser {
  readonly #tokens: string[];

  constructor(tokens: string[]) {
    this.#tokens = tokens;
  }

  parse(level = 0): Expression {
    const operators = LEVELS[level];
    if (operators === undefined) return this.#parseOperand();
    if (operators[0] === 'not')
      return this.#accept('not') ? negate(this.parse(level)) : this.parse(level + 1);
    let left = this.parse(level + 1);
    for (let name; (name = operators.find((each) => this.#accept(each)));)
      left = name === 'is' ? this.#parseNullTest(left) : combine(name, left, this.parse(level + 1));
    return left;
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

  #parseNullTest(operand: Expression): Expression {
    const isNegated = this.#accept('not');
    this.expect('null');
    return (...scope) => (operand(...scope) === null) !== isNegated;
  }

  #parseOperand(): Expression {
    const token = this.#tokens.shift() ?? 'the end of the line';
    const word = token.toLowerCase();
    if (token === '-' || token === '+') return combine(token, () => 0, this.#parseOperand());
    if (/^\d/.test(token)) return () => Number(token);
    if (/^'.*'$/s.test(token)) return () => token.slice(1, -1).replaceAll("''", "'");
    if (/^:\w/.test(token)) return (variables) => getVariable(variables, token.slice(1));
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
    const [value, rest] = [this.parse(), this.#parseCase()];
    return (...scope) => (isTrue(condition(...scope)) ? value : rest)(...scope);
  }

  #parseCall(name: string): Expression {
    const [arity, operation] = FUNCTIONS.get(name) ?? [];
    if (operation === undefined)
      throw new Error(
        `the function ${name} is not supported; use ${[...FUNCTIONS.keys()].join(', ')}`,
      );
    const operands = [this.parse()];
    while (this.#accept(',')) operands.push(this.parse());
    this.expect(')');
    if (arity !== 0 && operands.length !== arity)
      throw new Error(`${name} takes ${arity} arguments`);
    return apply(operation, operands);
  }
}

export function getVariable(variables: Variables, name: string): SqlValue {
  const value = variables.get(name);
  if (value === undefined) throw new Error(`the variable :${name} is not set`);
  return value;
}

/** Zero, NULL and the spellings of false are false. */
export function isTrue(value: SqlValue): boolean {
  if (typeof value !== 'string') return Boolean(value);
  if (/^(?:t|true|yes|on)$/i.test(value)) return true;
  return !/^(?:f|false|no|off)$/i.test(value) && toNumber(value) !== 0;
}

export function isNumeric(value: SqlValue): boolean {
  return typeof value === 'number' || /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(String(value));
}

function toNumber(value: SqlValue): number {
  if (isNumeric(value)) return Number(value);
  throw new Error(`expected a number, but found ${JSON.stringify(value)}`);
}

function requireDivisor(value: number): number {
  if (value === 0) throw new Error('division by zero');
  return value;
}

function drawInteger(random: Random, low: number, high: number): number {
  if (!(Number.isInteger(low) && Number.isInteger(high) && low <= high))
    throw new Error(`random(${low}, ${high}) needs two integers in ascending order`);
  return low + Math.floor((random.below(2 ** 30) / 2 ** 30) * (high - low + 1));
}

function negate(operand: Expression): Expression {
  return (...scope) => {
    const value = operand(...scope);
    return value === null ? null : !isTrue(value);
  };
}

function apply(operation: Operation, operands: readonly Expression[]): Expression {
  return (variables, random) => {
    const values = operands.map((operand) => operand(variables, random));
    return values.includes(null) ? null : operation(values.map(toNumber), random);
  };
}

function combine(name: string, left: Expression, right: Expression): Expression {
  const operation = ARITHMETIC[name];
  if (operation !== undefined) return apply(operation, [left, right]);
  return (...scope) => {
    const a = left(...scope);
    if (a === null) return null;
    const isLogical = name === 'and' || name === 'or';
    if (isLogical && isTrue(a) === (name === 'or')) return isTrue(a);
    const b = right(...scope);
    if (b === null) return null;
    if (isLogical) return isTrue(b);
    const order = compare(a, b);
    return order === 0
      ? /^[<>]?=$/.test(name)
      : name === '!=' || name.includes(order < 0 ? '<' : '>');
  };
}

function compare(a: SqlValue, b: SqlValue): number {
  if (typeof a === 'boolean' || typeof b === 'boolean')
    return Number(isTrue(a)) - Number(isTrue(b));
  if (isNumeric(a) && isNumeric(b)) return Number(a) - Number(b);
  return String(a) < String(b) ? -1 : Number(a !== b);
}
