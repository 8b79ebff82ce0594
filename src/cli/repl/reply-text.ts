/** Formats replies as redis-cli does. */
import { exactText, latin1Text } from '../../base/encodings.ts';
import type { Reply } from '../../cluster/wire/resp.ts';

/** Formats a reply as one or more lines without a trailing line break. */
export function replyText(reply: Reply): string {
  switch (reply.type) {
    case 'simple':
      return reply.text;
    case 'error':
      return `(error) ${reply.code}${reply.message === '' ? '' : ` ${reply.message}`}`;
    case 'integer':
      return `(integer) ${reply.value}`;
    case 'null':
      return '(nil)';
    case 'boolean':
      return `(${reply.value})`;
    case 'double':
      return `(double) ${reply.value}`;
    case 'bulk':
      return bulkText(reply.value);
    case 'array':
    case 'set':
    case 'push':
      return listText(reply.items.map(replyText), '(empty)');
    case 'map': {
      const pairs = reply.entries.map(([key, value]) => `${replyText(key)} => ${replyText(value)}`);
      return listText(pairs, '(empty)');
    }
  }
}

/** Converts a reply to JSON. An error becomes an object with `error`, and integers beyond 2^53 become strings. */
export function replyJson(reply: Reply): unknown {
  switch (reply.type) {
    case 'simple':
      return reply.text;
    case 'error':
      return { error: `${reply.code} ${reply.message}`.trim() };
    case 'integer': {
      const number = Number(reply.value);
      return Number.isSafeInteger(number) ? number : String(reply.value);
    }
    case 'null':
      return null;
    case 'boolean':
    case 'double':
      return reply.value;
    case 'bulk':
      return exactText(reply.value) ?? { b64: reply.value.toBase64() };
    case 'array':
    case 'set':
    case 'push':
      return reply.items.map(replyJson);
    case 'map':
      return Object.fromEntries(
        reply.entries.map(([key, value]) => [nameText(key), replyJson(value)]),
      );
  }
}

/** Formats a map key as its text, or as JSON if it is not a string. */
function nameText(reply: Reply): string {
  const json = replyJson(reply);
  return typeof json === 'string' ? json : JSON.stringify(json);
}

/** Shows multi-line text and JSON documents verbatim, and quotes everything else. */
function bulkText(bytes: Uint8Array): string {
  const text = exactText(bytes);
  if (text === undefined) return quoted(latin1Text(bytes), /[^\x20-\x7e]|["\\]/g);
  const document = jsonText(text);
  if (document !== undefined) return document;
  if (/\r?\n/.test(text)) return text.replaceAll('\r\n', '\n').trimEnd();
  // eslint-disable-next-line no-control-regex
  return quoted(text, /[\x00-\x1f\x7f"\\]/g);
}

/**
 * Formats a JSON object such as the reply to `HERMES STATUS`, on one line if it fits. Returns undefined for other text.
 */
function jsonText(text: string): string | undefined {
  if (!/^\{"[\s\S]*\}$/.test(text)) return undefined;
  try {
    const document: unknown = JSON.parse(text);
    return text.length <= COLUMNS ? text : JSON.stringify(document, undefined, 2);
  } catch {
    return undefined;
  }
}

const COLUMNS = 80;

const ESCAPES: Readonly<Record<string, string>> = {
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '"': '\\"',
  '\\': '\\\\',
};

function quoted(text: string, special: RegExp): string {
  const escaped = text.replace(
    special,
    (c) => ESCAPES[c] ?? `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
  return `"${escaped}"`;
}

function listText(items: readonly string[], empty: string): string {
  if (items.length === 0) return empty;
  const width = String(items.length).length;
  return items
    .map((item, at) => {
      const head = `${String(at + 1).padStart(width)}) `;
      return head + item.replaceAll('\n', `\n${' '.repeat(head.length)}`);
    })
    .join('\n');
}
