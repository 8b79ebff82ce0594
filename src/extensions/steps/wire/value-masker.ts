/** Follows the tokens of an SQL statement, and decides which of its values belong to a sensitive column. */
import { isSensitiveName } from './masking.ts';

const TABLE_KEYWORD = /^(?:from|into|update|join|copy)$/i;
const CLAUSE_KEYWORD = /^(?:and|or|select|where|from|returning|limit|order|values|on|set|;)$/i;

/** The tokens between two commas or keywords, such as `password = crypt($1, $2)`. */
interface Term {
  /** The term that contains the parentheses around this one. */
  readonly parent: Term | undefined;
  isSensitive: boolean;
  /** It is shared by all terms within one pair of parentheses. */
  readonly group: { hasKeyword: boolean; hasSensitiveName: boolean };
}

export class ValueMasker {
  hasSensitiveTable = false;
  readonly sensitiveNames: string[] = [];
  #depth = 0;
  #previous = '';
  #isTableName = false;
  #term: Term = openGroup(undefined);
  /** The part of an INSERT statement, and the position in its current list. */
  #insert: { part: 'columns' | 'values'; readonly depth: number; position: number } | undefined;
  #sensitivePositions = new Set<number>();

  /** Takes any token but a value. */
  take(token: string): void {
    if (token === ' ') return;
    const isSensitive = /^\w/.test(token) && isSensitiveName(token);
    // In MySQL, the columns follow ON DUPLICATE KEY UPDATE.
    const isKeyword = this.#previous !== 'key' || !/^update$/i.test(token);
    this.#isTableName =
      TABLE_KEYWORD.test(this.#previous) ||
      (this.#isTableName && (token === '.' || this.#previous === '.'));
    this.hasSensitiveTable ||= this.#isTableName && isSensitive;
    this.#previous = isKeyword ? token.toLowerCase() : '';
    if (token === '(' || token === '[') this.#depth += 1;
    if (token === ')' || token === ']') this.#depth -= 1;
    if (isSensitive) this.sensitiveNames.push(token);
    this.#followTerm(token, isSensitive);
    this.#followInsert(token, isSensitive);
  }

  /** Returns whether the next value is a secret. Call the result after the last token, because the name may follow the value. */
  takeValue(): () => boolean {
    const term = this.#term;
    const isInSensitiveColumn = this.#sensitivePositions.has(this.#insert?.position ?? -1);
    return () => isInSensitiveColumn || isWithinSensitive(term);
  }

  #followTerm(token: string, isSensitive: boolean): void {
    const { parent, group } = this.#term;
    const isKeyword = CLAUSE_KEYWORD.test(token);
    group.hasKeyword ||= isKeyword;
    group.hasSensitiveName ||= isSensitive;
    this.#term.isSensitive ||= isSensitive;
    if (token === ',' || isKeyword) this.#term = { parent, group, isSensitive: false };
    if (/^(?:\(|\[|case)$/i.test(token)) this.#term = openGroup(this.#term);
    if (!/^(?:\)|\]|end)$/i.test(token) || parent === undefined) return;
    // A row or the arguments of a function are compared as a whole, whereas conditions are independent.
    parent.isSensitive ||= group.hasSensitiveName && !group.hasKeyword;
    this.#term = parent;
  }

  #followInsert(token: string, isSensitive: boolean): void {
    if (/^(?:insert|replace)$/i.test(token) && this.#insert === undefined) {
      this.#insert = { part: 'columns', depth: this.#depth, position: 0 };
      this.#sensitivePositions = new Set();
    }
    const insert = this.#insert;
    if (insert === undefined) return;
    const level = this.#depth - insert.depth;
    if (token === '(' && level === 1) insert.position = 0;
    if (token === ',' && level === 1) insert.position += 1;
    if (isSensitive && insert.part === 'columns') this.#sensitivePositions.add(insert.position);
    if (/^values?$/i.test(token) && level === 0) insert.part = 'values';
    // The values of a query need not be in the order of the columns.
    if (/^select$/i.test(token)) this.hasSensitiveTable ||= this.#sensitivePositions.size > 0;
    if (level <= 0 && /^(?:on|returning|set|;)$/i.test(token)) this.#insert = undefined;
  }
}

function openGroup(parent: Term | undefined): Term {
  return { parent, isSensitive: false, group: { hasKeyword: false, hasSensitiveName: false } };
}

function isWithinSensitive(term: Term | undefined): boolean {
  return term !== undefined && (term.isSensitive || isWithinSensitive(term.parent));
}
