/** Reads and validates the JSON or YAML file that describes an HTTP store. */
import { readFile } from 'node:fs/promises';
import { didYouMean, fileError, UserError } from '../../../src/cluster/target-api.ts';
import { parse } from './yaml.ts';

/** The placeholders that each entry must use, and the fields that it may have besides the common ones. */
const ENTRIES = {
  read: { placeholders: ['key'], fields: ['value', 'absent', 'version', 'encoding'] },
  write: { placeholders: ['key', 'value'], fields: ['mismatch'] },
  cas: { placeholders: ['key', 'value', 'expected'], fields: ['mismatch'] },
  create: { placeholders: ['key', 'value'], fields: ['mismatch'] },
  getset: { placeholders: ['key', 'value'], fields: ['value', 'absent', 'encoding'] },
  add: { placeholders: ['key', 'value'], fields: ['value'] },
  append: { placeholders: ['key', 'value'], fields: [] },
  delete: { placeholders: ['key'], fields: ['absent', 'mismatch'] },
  purge: { placeholders: ['key'], fields: ['absent'] },
  leader: { placeholders: [], fields: ['value', 'equals'] },
} satisfies Record<string, Record<'placeholders' | 'fields', string[]>>;
/** The entries that may use `{version}`, which in `cas` takes the place of `{expected}`. */
const VERSIONED: readonly string[] = ['write', 'cas', 'delete'];
const METHODS = ['get', 'put', 'post', 'patch', 'delete'];
const SHARED_FIELDS = ['headers', 'rejected'];
const HINT = 'hermes new client writes a commented template.';

/** Matches `${VARIABLE}` and `{placeholder}`. */
export const SUBSTITUTION = /\$\{(\w+)\}|\{([a-z]\w*)\}/gi;
export const HEADER_VALUE = /^[\t\x20-\x7e]*$/;

export type EntryName = keyof typeof ENTRIES;

/** Matches a response that has this status and whose body contains this text. */
export interface Pattern {
  readonly status: number;
  readonly body: string;
}

export interface Entry {
  readonly method: string;
  readonly path: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  /** The path to the result in a JSON response. An empty path selects the whole body. */
  readonly value: readonly string[] | undefined;
  readonly isBase64: boolean;
  /** Where the response has the key's version: in the header of this name, or at this path in the JSON body. */
  readonly version: string | readonly string[] | undefined;
  /** Whether the request uses `{version}`, so that a read must precede it. */
  readonly isVersioned: boolean;
  /** The text that `value` selects in the response of the leader. */
  readonly equals: string;
  /** If there is no pattern, every 2xx status except 202 means success. */
  readonly ok: readonly Pattern[];
  readonly absent: readonly Pattern[];
  /** Whether a successful response without a value means that the key is absent. */
  readonly missingIsAbsent: boolean;
  readonly mismatch: readonly Pattern[];
  readonly rejected: readonly Pattern[];
}

export interface Template {
  readonly entries: Readonly<Partial<Record<EntryName, Entry>>>;
  /** Whether a redirect proves that the request had no effect, so that it may be followed. */
  readonly redirects: boolean;
  readonly maxValueBytes: number;
  /** The values of the environment variables that the entries use. */
  readonly variables: Readonly<Record<string, string>>;
}

type Fields = Readonly<Record<string, unknown>>;
type Environment = Readonly<Record<string, string | undefined>>;

export async function loadTemplate(file: string): Promise<Template> {
  const bytes = await readFile(file).catch((error: unknown) => {
    throw fileError(file, 'read', error);
  });
  return parseTemplate(file, bytes, process.env);
}

/** Throws a `UserError` that names the file, the field and the reason if the template is invalid. */
export function parseTemplate(file: string, bytes: Uint8Array, env: Environment): Template {
  // A template starts with a byte order mark or an ASCII character, which in UTF-16 has a zero byte.
  const [a, b] = bytes;
  const encoding =
    a === 0xff || b === 0 ? 'utf-16le' : a === 0xfe || a === 0 ? 'utf-16be' : 'utf-8';
  const text = new TextDecoder(encoding).decode(bytes).replaceAll(/\r\n?/g, '\n');
  let document: unknown;
  try {
    // JSON is a subset of YAML, and this parser also reports duplicate fields.
    document = parse(text, { logLevel: 'error', merge: true, stringKeys: true });
    JSON.stringify(document); // An alias can make the document circular.
  } catch (error) {
    const [reason] = (error as Error).message.split(/:?\n/);
    throw new UserError(
      `${file} is not valid JSON or YAML: ${reason}.`,
      'In YAML, put quotes around text that contains a placeholder.',
    );
  }
  return buildTemplate(file, document, env);
}

/** Validates a parsed document. `source` names it in errors. */
export function buildTemplate(source: string, document: unknown, env: Environment): Template {
  return new TemplateParser(source, env).parse(document);
}

class TemplateParser {
  readonly #file: string;
  readonly #env: Environment;
  readonly #variables: Record<string, string> = {};

  constructor(file: string, env: Environment) {
    this.#file = file;
    this.#env = env;
  }

  parse(document: unknown): Template {
    const names = Object.keys(ENTRIES) as EntryName[];
    const root = this.#fields('', document, [
      ...names,
      ...SHARED_FIELDS,
      'redirects',
      'maxValueBytes',
    ]);
    const { redirects = true, maxValueBytes = 0 } = root;
    if (typeof redirects !== 'boolean') this.#fail('redirects', 'must be true or false');
    if (typeof maxValueBytes !== 'number' || !(maxValueBytes >= 0))
      this.#fail('maxValueBytes', 'must be a number of bytes');
    const present = names.filter((name) => name in root);
    const entries = Object.fromEntries(present.map((name) => [name, this.#entry(name, root)]));
    if (!('read' in root)) this.#fail('read', 'is missing');
    const versioned = present.find((name) => entries[name]?.isVersioned);
    if (versioned !== undefined && entries['read']?.version === undefined)
      this.#fail('read.version', `is missing, but "${versioned}" uses {version}`);
    if (findCreatingEntry(entries) === undefined)
      this.#fail(
        versioned === 'write' ? 'create' : 'write',
        'is missing, and no other entry can create a key',
      );
    return { entries, redirects, maxValueBytes, variables: this.#variables };
  }

  #entry(name: EntryName, root: Fields): Entry {
    const { placeholders: required, fields: own } = ENTRIES[name];
    const placeholders = VERSIONED.includes(name) ? [...required, 'version'] : required;
    const known = [...METHODS, 'body', ...own, 'ok', ...SHARED_FIELDS];
    const fields = this.#fields(name, root[name], known);
    const [method, second] = METHODS.filter((each) => each in fields);
    if (method === undefined || second !== undefined)
      this.#fail(name, `must have exactly one of the fields ${METHODS.join(', ')}`);
    const path = this.#text(`${name}.${method}`, fields[method], placeholders);
    if (!/^\/[^#\p{Cc}]*$/u.test(path))
      this.#fail(`${name}.${method}`, 'must be a path that starts with / and contains no #');
    const body = this.#body(`${name}.body`, fields['body'], placeholders);
    const headers = {
      ...(body !== undefined && { 'content-type': guessContentType(body) }),
      ...this.#headers('headers', root['headers'], ['key']),
      ...this.#headers(`${name}.headers`, fields['headers'], placeholders),
    };
    const request = [path, body, ...Object.values(headers)].join(' ');
    const used = Array.from(request.matchAll(SUBSTITUTION), (match) => match[2]);
    const isVersioned = used.includes('version');
    if (isVersioned) used.push('expected');
    for (const placeholder of required.filter((each) => !used.includes(each)))
      this.#fail(name, `must use {${placeholder}} in its path, body or headers`);
    const {
      value = name === 'read' || name === 'getset' ? '.' : undefined,
      encoding,
      equals = true,
    } = fields;
    if (encoding !== undefined && encoding !== 'base64')
      this.#fail(`${name}.encoding`, 'must be base64');
    if (typeof equals === 'object')
      this.#fail(`${name}.equals`, 'must be text, a number or a boolean');
    const absent = [fields['absent'] ?? []].flat();
    const entry = {
      method: method.toUpperCase(),
      path,
      headers,
      body,
      isVersioned,
      value: this.#valuePath(`${name}.value`, value),
      isBase64: encoding !== undefined,
      version: this.#version(`${name}.version`, fields['version']),
      equals: String(equals as string),
      ok: this.#patterns(`${name}.ok`, fields['ok']),
      absent: this.#patterns(
        `${name}.absent`,
        absent.filter((each) => each !== 'missing'),
      ),
      missingIsAbsent: absent.includes('missing'),
      mismatch: this.#patterns(`${name}.mismatch`, fields['mismatch']),
      rejected: [
        ...this.#patterns('rejected', root['rejected']),
        ...this.#patterns(`${name}.rejected`, fields['rejected']),
      ],
    };
    // Without the pattern, a store that reports a mismatch with status 200 would appear to have accepted the write.
    if ((name === 'cas' || name === 'create' || isVersioned) && entry.mismatch.length === 0)
      this.#fail(`${name}.mismatch`, 'must list the responses to a failed comparison, such as 412');
    for (const field of ['absent', 'mismatch', 'rejected'] as const)
      if (entry.ok.length === 0 && entry[field].some((each) => each.status === 200 && !each.body))
        this.#fail(`${name}.${field}`, 'matches every successful response, so it needs a "body"');
    return entry;
  }

  #body(field: string, body: unknown, placeholders: readonly string[]): string | undefined {
    if (body === undefined) return undefined;
    if (typeof body !== 'object' || body === null) return this.#text(field, body, placeholders);
    const json = JSON.stringify(body);
    // YAML reads an unquoted {value} as an object with one empty field.
    const [, unquoted] = /\{"(key|value|expected|version)":null\}/.exec(json) ?? [];
    if (unquoted !== undefined) this.#fail(field, `needs quotes around {${unquoted}}`);
    return this.#text(field, json, placeholders);
  }

  #headers(field: string, headers: unknown, placeholders: readonly string[]): Entry['headers'] {
    const pairs = Object.entries(this.#fields(field, headers ?? {})).map(([name, value]) => {
      const at = `${field}.${name}`;
      if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name)) this.#fail(at, 'is not a valid header name');
      if (/^(?:content-length|transfer-encoding)$/i.test(name)) this.#fail(at, 'is set by hermes');
      const isScalar = typeof value === 'number' || typeof value === 'boolean';
      const text = this.#text(at, isScalar ? String(value) : value, placeholders);
      const expanded = text.replaceAll(SUBSTITUTION, (_, each = '') => this.#env[each] ?? '');
      if (!HEADER_VALUE.test(expanded))
        this.#fail(at, 'contains a line break or a character outside ASCII');
      return [name.toLowerCase(), text] as const;
    });
    return Object.fromEntries(pairs);
  }

  #version(field: string, version: unknown): Entry['version'] {
    if (typeof version !== 'object') return this.#valuePath(field, version);
    const { header } = this.#fields(field, version, ['header']);
    return this.#text(`${field}.header`, header, []).toLowerCase();
  }

  #valuePath(field: string, path: unknown): Entry['value'] {
    if (path === undefined) return undefined;
    if (typeof path !== 'string' || /[{}*]/.test(path))
      this.#fail(field, 'must be a path into the response, such as rows.0.value');
    return path
      .replace(/^\$(?=[.[]|$)/, '')
      .split(/[.[\]]/)
      .filter(Boolean);
  }

  #patterns(field: string, patterns: unknown): Pattern[] {
    return [patterns ?? []].flat().map((pattern: unknown) => {
      const { status, body = '' } =
        typeof pattern === 'object'
          ? this.#fields(field, pattern, ['status', 'body'])
          : { status: pattern };
      if (typeof status === 'object' || !/^[2-5]\d\d$/.test(String(status as string)))
        this.#fail(field, 'must be a status from 200 to 599, { status, body } or a list of them');
      if (typeof body !== 'string') this.#fail(`${field}.body`, 'must be text in quotes');
      return { status: Number(status), body };
    });
  }

  /** Validates the placeholders in a text and looks up its variables. */
  #text(field: string, text: unknown, placeholders: readonly string[]): string {
    if (typeof text !== 'string') this.#fail(field, 'must be text in quotes');
    const format = (name: string): string => `{${name}}`;
    for (const [, variable, placeholder = ''] of text.matchAll(SUBSTITUTION)) {
      if (variable === undefined) {
        if (placeholders.includes(placeholder)) continue;
        const hint = `${didYouMean(placeholder, placeholders, format)}It may use ${placeholders.map(format).join(', ')}.`;
        this.#fail(field, `cannot use {${placeholder}}`, hint);
      }
      const value = this.#env[variable];
      if (typeof value !== 'string' || value === '')
        this.#fail(field, `uses the variable ${variable}, which is not set`, 'Export it first.');
      this.#variables[variable] = value;
    }
    return text;
  }

  #fields(field: string, value: unknown, known?: readonly string[]): Fields {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      this.#fail(field, 'must be an object');
    for (const name of Object.keys(value).filter((each) => known?.includes(each) === false)) {
      const hint = `${didYouMean(name.toLowerCase(), known ?? [], (word) => `"${word}"`)}The fields are ${known?.join(', ')}.`;
      this.#fail(field === '' ? name : `${field}.${name}`, 'is not a known field', hint);
    }
    return value as Fields;
  }

  #fail(field: string, reason: string, hint = HINT): never {
    const subject = field === '' ? 'the template' : JSON.stringify(field);
    throw new UserError(`${this.#file}: ${subject} ${reason}.`, hint);
  }
}

/** Returns the first entry that can give an absent key a value. */
export function findCreatingEntry(entries: Template['entries']): EntryName | undefined {
  const names = ['write', 'getset', 'add', 'append', 'create'] as const;
  return names.find((name) => entries[name]?.isVersioned === false);
}

function guessContentType(body: string): string {
  const skeleton = body.replaceAll(SUBSTITUTION, '0');
  if (/^\s*[[{"]/.test(skeleton)) return 'application/json';
  return /^[\w.-]+=/.test(skeleton) ? 'application/x-www-form-urlencoded' : 'text/plain';
}
