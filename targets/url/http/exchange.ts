/** Builds the request for an entry of a template, and interprets the response. */
import type { IncomingHttpHeaders } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import { Definite, Unavailable, type Value } from '../../../src/cluster/target-api.ts';
import { excerpt, type HttpRequest } from '../../shared/http-client.ts';
import { type Entry, HEADER_VALUE, type Pattern, SUBSTITUTION, type Template } from './template.ts';

export type Placeholders = Readonly<Record<string, Value>>;

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
  readonly headers?: IncomingHttpHeaders;
}

/** Throws `Definite` for a value that the request cannot carry. */
export function buildRequest(
  { method, path, headers, body }: Entry,
  placeholders: Placeholders,
  variables: Template['variables'],
): HttpRequest {
  // A version is opaque, so it is sent exactly as it was received.
  const format = (name: string): string =>
    name === 'version' ? (placeholders[name] as string) : encode(placeholders[name] ?? null);
  const fill = (text: string, escape: (text: string) => string): string =>
    text.replaceAll(SUBSTITUTION, (_, variable: string | undefined, name: string) =>
      escape(variable === undefined ? format(name) : `${variables[variable]}`),
    );
  const filled = Object.entries(headers).map(([name, text]) => [name, fill(text, escapeHeader)]);
  return {
    method,
    path: fill(path, encodeURIComponent),
    headers: Object.fromEntries(filled) as HttpRequest['headers'],
    body: body === undefined ? undefined : fill(body, bodyEscape(headers['content-type'] ?? '')),
  };
}

function bodyEscape(contentType: string): (text: string) => string {
  if (/json/i.test(contentType)) return (text) => JSON.stringify(text).slice(1, -1);
  return /urlencoded/i.test(contentType) ? encodeURIComponent : String;
}

function escapeHeader(text: string): string {
  if (HEADER_VALUE.test(text)) return text;
  throw new Definite('a header cannot carry this value');
}

/**
 * Returns the result of a successful operation, which is null for an absent key. Throws `Definite` for a listed
 * failure, and a plain error, which leaves the operation indeterminate, for anything else.
 */
export function interpret(
  entry: Entry,
  response: HttpResponse,
  mismatch = 'mismatch',
): Value | undefined {
  const { status, body } = response;
  const matches = (patterns: readonly Pattern[]): boolean =>
    patterns.some((each) => each.status === status && body.includes(each.body));
  if (matches(entry.rejected)) throw new Unavailable(describeResponse(response));
  if (matches(entry.mismatch)) throw new Definite(mismatch);
  if (matches(entry.absent)) return entry.value === undefined ? undefined : null;
  // 202 promises neither completion nor eventual success (RFC 9110, section 15.3.3).
  if (status === 202 && !matches(entry.ok))
    throw new Error(`${describeResponse(response)} (accepted, but not known to be complete)`);
  const isOk = entry.ok.length > 0 ? matches(entry.ok) : status >= 200 && status < 300;
  if (!isOk) throw new Error(describeResponse(response));
  if (entry.value === undefined) return undefined;
  const document = parseJson(body);
  const found = entry.value.reduce(selectField, document);
  if (found === undefined || found === '') {
    // A body that is not JSON, such as a proxy's error page, says nothing about the key.
    if (entry.missingIsAbsent && (typeof document === 'object' || body === '')) return null;
    throw new Error(`no ${entry.value.join('.') || 'value'} in ${describeResponse(response)}`);
  }
  const value = decode(
    entry.isBase64 ? decodeBase64(entry.value.length > 0 ? found : body, response) : found,
  );
  if (value !== undefined) return value;
  throw new Error(`"value" selects no number, text or list in ${describeResponse(response)}`);
}

/** Returns the version of the key in the response to a successful read. */
export function selectVersion({ version = [] }: Entry, response: HttpResponse): string {
  const found =
    typeof version === 'string'
      ? response.headers?.[version]
      : version.reduce(selectField, parseJson(response.body));
  if (typeof found === 'number' || (typeof found === 'string' && found !== ''))
    return String(found);
  throw new Error(`no ${[version].flat().join('.')} in ${describeResponse(response)}`);
}

/** Returns whether the response to the `leader` entry says that its sender is the leader. */
export function showsLeader(entry: Entry, response: HttpResponse): boolean {
  interpret({ ...entry, value: undefined }, response);
  const found =
    entry.value?.reduce(selectField, parseJson(response.body)) ?? entry.value === undefined;
  return typeof found !== 'object' && String(found as string) === entry.equals;
}

/** Buffer skips invalid characters, which would turn an error page into a value. */
function decodeBase64(found: unknown, response: HttpResponse): unknown {
  if (found === null) return null;
  if (typeof found === 'string' && /^[\w+/-]+=*\s*$/.test(found))
    return Buffer.from(found, 'base64').toString();
  throw new Error(`"value" selects no base64 text in ${describeResponse(response)}`);
}

function selectField(parent: unknown, name: string): unknown {
  const hasField = typeof parent === 'object' && parent !== null && Object.hasOwn(parent, name);
  return hasField ? (parent as Record<string, unknown>)[name] : undefined;
}

export function describeResponse({
  status,
  body,
  headers: { location } = {},
}: HttpResponse): string {
  const detail = location !== undefined && status >= 300 ? `redirect to ${location}` : body;
  return `HTTP ${status} ${excerpt(detail)}`.trim();
}

/** A value that would be read back as another, such as the text "5", is not sent, because it would look corrupted. */
function encode(value: Value): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  if (text !== '' && isDeepStrictEqual(decode(text), value)) return text;
  throw new Definite(`the value ${JSON.stringify(value)} cannot be stored as text`);
}

/** Many stores return "5" for 5, so text is decoded as JSON if possible. Returns undefined for an object or a boolean. */
function decode(found: unknown): Value | undefined {
  if (typeof found === 'string') {
    const parsed = parseJson(found);
    return parsed === found ? found : decode(parsed);
  }
  if (!Array.isArray(found)) return found === null || typeof found === 'number' ? found : undefined;
  const elements = found.map(decode);
  return elements.includes(undefined) ? undefined : (elements as Value[]);
}

/** Returns the text itself if it is not JSON. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text, keepLargeInteger);
  } catch {
    return text;
  }
}

/** Keeps the digits of an integer that a double would round, such as a 64-bit version. */
function keepLargeInteger(_: string, value: unknown, context?: { source?: string }): unknown {
  const source = context?.source ?? '';
  return /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? source : value;
}
