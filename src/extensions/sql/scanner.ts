/** Splits a SQL workload into statements, backslash commands and headings, by the rules of psql or the mysql client. */
import type { Dialect } from '../../cluster/target/sql-access.ts';
import { formatStatement, type Reference, scriptError, type Statement } from './statement.ts';

/** A comment that looks like the first line of a section. */
export interface Heading {
  readonly type: 'heading';
  readonly line: number;
  /** The first word as it is spelled in the file. */
  readonly keyword: string;
  readonly name: string;
  /** Whether it ended a statement that had no semicolon. */
  readonly endsStatement: boolean;
}

export interface MetaCommand {
  readonly type: 'meta';
  readonly line: number;
  readonly name: string;
  readonly argument: string;
}

export type Item = Statement | Heading | MetaCommand;

const HEADING =
  /(?<=^[ \t]*)--+ *(?:(set-?up)|(transaction|script|invariant):? +([\w-]+)):?[ \t]*$/imy;
const DOLLAR_QUOTED = String.raw`(?<![\w$])(?<tag>\$(?:[a-zA-Z_]\w*)?\$)[^]*?\k<tag>`;
const escaped = (quote: string): string =>
  String.raw`${quote}[^${quote}\\]*(?:(?:\\[^]|${quote}${quote})[^${quote}\\]*)*${quote}`;
export const QUOTED: Readonly<Record<Dialect, RegExp>> = {
  postgres: new RegExp(`[eE]${escaped("'")}|'[^']*'|"[^"]*"|${DOLLAR_QUOTED}`, 'y'),
  mysql: new RegExp(`${escaped("'")}|${escaped('"')}|\`[^\`]*\`|${DOLLAR_QUOTED}`, 'y'),
};
/** MySQL executes the comments that start with `/*!`, except for the marker of MariaDB's sandbox mode. */
const MYSQL_COMMENT = /#.*|--(?=\s|$).*|\/\*(?:M!999999|(?!M?!|\+))[^]*?\*\//y;
const NAME = String.raw`[a-zA-Z_\u0080-\uffff][\w\u0080-\uffff]*`;
const VARIABLE = new RegExp(String.raw`(?<!:):(${NAME})|(?<![\w:']):'(\w+)'`, 'y');
const QUOTED_VARIABLE = new RegExp(`(?<!:):(${NAME})`);
const ROUTINE = /^CREATE\s+(?:OR\s+REPLACE\s+)?(?:FUNCTION|PROCEDURE)\b/i;

/** Throws a `WorkloadError` if a quote, a comment or a block is not closed. */
export function scan(file: string, text: string, dialect: Dialect): Item[] {
  return new Scanner(file, text, dialect).scan();
}

class Scanner {
  readonly #file: string;
  readonly #text: string;
  readonly #dialect: Dialect;
  readonly #items: Item[] = [];
  #position = 0;
  #line = 1;
  #delimiter = ';';
  /** The statement that is being read. */
  #parts: (string | Reference)[] = [];
  #startLine = 1;
  /** The number of open parentheses and routine bodies, in which psql ends no statement. */
  #depth = 0;
  #containsHeading = false;

  constructor(file: string, text: string, dialect: Dialect) {
    this.#file = file;
    this.#text = text;
    this.#dialect = dialect;
  }

  scan(): Item[] {
    while (this.#position < this.#text.length) {
      if (this.#parts.length === 0) this.#startLine = this.#line;
      if (!this.#scanHeading() && !this.#scanTerminator() && !this.#scanCommand()) this.#scanText();
    }
    if (this.#containsHeading) this.#fail('the statement does not end before the next section');
    this.#endStatement();
    return this.#items;
  }

  #scanHeading(): boolean {
    const [heading, setup, keyword = setup ?? '', name = ''] = this.#take(HEADING);
    if (heading === undefined) return false;
    // Comments such as "-- Script generated" are common, so this keyword must be in lower case.
    if (/^script$/i.test(keyword) && keyword !== 'script') return true;
    const endsStatement = this.#parts.length > 0;
    // A comment in the body of a routine starts no section.
    this.#containsHeading ||= endsStatement && (this.#depth > 0 || this.#delimiter !== ';');
    if (this.#containsHeading) return true;
    this.#endStatement();
    this.#items.push({ type: 'heading', line: this.#line, keyword, name, endsStatement });
    return true;
  }

  #scanTerminator(): boolean {
    if (this.#depth === 0 && this.#text.startsWith(this.#delimiter, this.#position)) {
      this.#position += this.#delimiter.length;
      this.#endStatement();
      return true;
    }
    const [terminator, kind, prefix = ''] = this.#take(
      /\\(?:([ga])set\b[ \t]*([\w\u0080-\uffff]*).*|;|g\b)/iy,
    );
    if (terminator === undefined) return false;
    if (kind === undefined) this.#endStatement({ isJoined: terminator === '\\;' });
    else this.#endWithAssignment({ prefix, needsOneRow: kind.toLowerCase() === 'g' });
    return true;
  }

  /** `\aset` applies to every query of a compound one, and `\gset` only to the last. */
  #endWithAssignment(assignment: NonNullable<Statement['assignment']>): void {
    if (this.#parts.length === 0)
      this.#fail('\\gset and \\aset must follow a query in place of its semicolon');
    const first = this.#items.findLastIndex((item) => item.type !== 'sql' || !item.isJoined) + 1;
    if (!assignment.needsOneRow)
      this.#items.push(...this.#items.splice(first).map((item) => ({ ...item, assignment })));
    this.#endStatement({ assignment });
  }

  #scanCommand(): boolean {
    const line = this.#line;
    const [command, name = '', rest = ''] = this.#take(/\\(?!N\b)(\w*)((?:\\\n|.)*)/y);
    if (command === undefined) return this.#dialect === 'mysql' && this.#scanClientCommand();
    this.#endStatement();
    const argument = rest.replaceAll('\\\n', ' ').trim();
    this.#items.push({ type: 'meta', line, name: name.toLowerCase(), argument });
    return true;
  }

  /** These commands of the mysql client end with their line. */
  #scanClientCommand(): boolean {
    if (this.#parts.length > 0) return false;
    const [command, , delimiter] = this.#take(
      /DELIMITER[ \t]+(['"`]?)(\S+)\1.*|USE[ \t]+(?:\w+|`[^`]+`)(?=[ \t]*$)|--.*/imy,
    );
    if (command === undefined) return false;
    if (delimiter !== undefined) this.#delimiter = delimiter;
    else if (!command.startsWith('--')) this.#append(command);
    this.#endStatement();
    return true;
  }

  #scanText(): void {
    if (this.#skipComment()) return this.#append(' ');
    const [quoted] = this.#take(QUOTED[this.#dialect]);
    if (quoted !== undefined) return this.#appendQuoted(quoted);
    const isInWord = /[\w.]/.test(this.#text[this.#position - 1] ?? '');
    const [, value, text] = this.#take(VARIABLE);
    if (text !== undefined) return this.#append({ name: text, form: 'text', quote: '' });
    if (value !== undefined)
      return this.#append({ name: value, form: isInWord ? 'inline' : 'value', quote: '' });
    const [token = ''] = this.#take(/\/\*\+[^]*?\*\/|\/\*(?:M?!)?|\\N|\w+|[^]/y);
    if (/^(?:['"`]|\/\*)$/.test(token))
      this.#fail(`the ${token === '/*' ? 'comment' : 'quote'} ${token} is not closed`, this.#line);
    if (this.#dialect === 'postgres') this.#trackDepth(token.toUpperCase());
    this.#append(token);
  }

  #skipComment(): boolean {
    if (this.#dialect === 'mysql') return this.#take(MYSQL_COMMENT).length > 0;
    const line = this.#line;
    const [opening] = this.#take(/--.*|\/\*(?!\+)/y);
    // PostgreSQL's block comments nest.
    for (let depth = Number(opening === '/*'); depth > 0;) {
      const [, marker] = this.#take(/[^]*?(\/\*|\*\/)/y);
      if (marker === undefined) this.#fail('the comment /* is not closed', line);
      depth += marker === '/*' ? 1 : -1;
    }
    return opening !== undefined;
  }

  #trackDepth(token: string): void {
    const isBlock =
      /^(?:BEGIN|CASE|END)$/.test(token) &&
      typeof this.#parts[0] === 'string' &&
      ROUTINE.test(this.#parts[0]);
    if (token === '(' || (isBlock && token !== 'END')) this.#depth++;
    else if (token === ')' || isBlock) this.#depth = Math.max(0, this.#depth - 1);
  }

  #appendQuoted(quoted: string): void {
    const quote = /\W/.exec(quoted)?.[0] ?? '';
    for (const [i, piece] of quoted.split(QUOTED_VARIABLE).entries())
      this.#append(i % 2 === 0 ? piece : { name: piece, form: 'inline', quote });
  }

  #append(part: string | Reference): void {
    const last = this.#parts.at(-1);
    if (typeof part !== 'string') this.#parts.push(part);
    else if (typeof last === 'string') this.#parts[this.#parts.length - 1] = last + part;
    else if (last !== undefined || part.trim() !== '') this.#parts.push(part);
  }

  #endStatement(ending: Pick<Statement, 'assignment' | 'isJoined'> = {}): void {
    const parts = this.#parts.map((part, i, { length }) =>
      typeof part === 'string' && i === length - 1 ? part.trimEnd() : part,
    );
    this.#parts = [];
    this.#depth = 0;
    this.#containsHeading = false;
    if (parts.length === 0) return;
    const code = formatStatement({ parts })
      .replaceAll(/(?:\/\*M?!\d*|\/\*\+[^]*?\*\/|\*\/|\s)+/g, ' ')
      .trim();
    const copy = /^COPY\b.*\bFROM STDIN\b/i.test(code) && { data: this.#takeRows() };
    this.#items.push({ type: 'sql', line: this.#startLine, parts, code, ...ending, ...copy });
  }

  #takeRows(): string {
    const [, rows] = this.#take(/.*\n([^]*?)^\\\.$/my);
    return rows ?? this.#fail('the rows of COPY must end with the line \\.');
  }

  /** Consumes the text that a sticky pattern matches. The result is empty if it does not match. */
  #take(pattern: RegExp): readonly (string | undefined)[] {
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text);
    if (match === null) return [];
    this.#position = pattern.lastIndex;
    this.#line += match[0].split('\n').length - 1;
    return match;
  }

  #fail(message: string, line = this.#startLine): never {
    throw scriptError(this.#file, line, message);
  }
}
