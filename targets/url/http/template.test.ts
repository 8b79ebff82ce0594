import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cases } from '../../../src/base/cases.case.ts';
import { Definite } from '../../../src/base/operation.ts';
import { UserError } from '../../../src/base/user-error.ts';
import { buildRequest, interpret, selectVersion } from './exchange.ts';
import { type Entry, parseTemplate, type Template } from './template.ts';

const ENV = { TOKEN: 'a "b"&c/{key}', LINES: 'hidden\nvalue' };
const read = { get: '/{key}', absent: 404 };
const write = { put: '/{key}', body: '{value}' };
const cas = { put: '/{key}?old={expected}', body: '{value}', mismatch: 412 };
const YAML = "read:\n  get: /{key}\n  absent: 404\nwrite:\n  put: /{key}\n  body: '{value}'\n";

function parse(source: object | string): Template {
  const text = typeof source === 'string' ? source : JSON.stringify(source);
  return parseTemplate('kv.json', Buffer.from(text), ENV);
}

test.each<[string, Buffer]>([
  ['YAML', Buffer.from(YAML)],
  ['JSON with tabs', Buffer.from(JSON.stringify({ read, write }, null, '\t'))],
  ['a byte order mark', Buffer.from(`\uFEFF${YAML}`)],
  ['CRLF', Buffer.from(YAML.replaceAll('\n', '\r\n'))],
  ['CR', Buffer.from(YAML.replaceAll('\n', '\r'))],
  ['UTF-16LE', Buffer.from(`\uFEFF${YAML}`, 'utf16le')],
  ['UTF-16BE', Buffer.from(`\uFEFF${YAML}`, 'utf16le').swap16()],
  ['UTF-16LE without a byte order mark', Buffer.from(YAML, 'utf16le')],
  ['UTF-16BE without a byte order mark', Buffer.from(YAML, 'utf16le').swap16()],
])('reads %s', (_, bytes) => {
  expect(parseTemplate('kv', bytes, {})).toEqual(parse({ read, write }));
});

test.each<[object | string, string, string?]>([
  ['', 'the template must be an object'],
  ['{"read": 1,\n "read": 2}', 'is not valid JSON or YAML: Map keys must be unique at line 2'],
  ['&a { read: *a }', 'is not valid JSON or YAML'],
  [{ write }, '"read" is missing'],
  [{ read, cas }, '"write" is missing'],
  [{ read, write, cas: { ...cas, put: '/{key}?v={version}' } }, '"read.version" is missing'],
  [
    { read: { ...read, version: 'v' }, write: { ...write, put: '/{key}?v={version}' } },
    '"write.mismatch" must list',
  ],
  [
    {
      read: { ...read, version: 'v' },
      write: { ...write, put: '/{key}?v={version}', mismatch: 409 },
    },
    '"create" is missing',
  ],
  [
    { read: { ...read, version: { haeder: 'ETag' } }, write },
    '"read.version.haeder" is not a known field',
  ],
  [{ read: { ...read, encoding: 'hex' }, write }, '"read.encoding" must be base64'],
  [{ read, write, leader: { get: '/{key}' } }, '"leader.get" cannot use {key}'],
  [{ read, wirte: write }, '"wirte" is not a known field', 'Did you mean "write"?'],
  [{ read: { GET: '/{key}' }, write }, '"read.GET" is not a known field', 'Did you mean "get"?'],
  [{ read: { ...read, put: '/' }, write }, '"read" must have exactly one of the fields get,'],
  [{ read: { get: 'http://kv/{key}' }, write }, '"read.get" must be a path that starts with /'],
  [{ read: { get: '/{kye}' }, write }, '"read.get" cannot use {kye}', 'Did you mean {key}?'],
  [{ read: { ...read, absent: 'gone' }, write }, '"read.absent" must be a status'],
  [{ read, write: { put: '/{key}' } }, '"write" must use {value}'],
  [YAML.replace("'{value}'", '{value}'), '"write.body" needs quotes around {value}'],
  [{ read, write, cas: { ...cas, mismatch: [] } }, '"cas.mismatch" must list'],
  [{ read, write, cas: { ...cas, mismatch: { status: 200, body: false } } }, '.body" must be text'],
  [{ read, write, cas: { ...cas, mismatch: 200 } }, '"cas.mismatch" matches every successful'],
  [
    { read, write, headers: { A: '${UNSET}' } },
    '"headers.A" uses the variable UNSET, which is not',
  ],
  [{ read, write, headers: { A: '${LINES}' } }, '"headers.A" contains a line break'],
  [{ read, write, headers: { 'A B': 'c' } }, '"headers.A B" is not a valid header name'],
])('rejects %j', (source, message, hint = '') => {
  expect(() => parse(source)).toThrow(
    expect.objectContaining({
      message: expect.stringMatching(/^kv\.json(?!.*hidden)/s),
      hint: expect.stringContaining(hint),
    }),
  );
  expect(() => parse(source)).toThrow(message);
});

test.each<[unknown, string, string]>([
  [{ v: '{value}', t: '${TOKEN}' }, 'json', '{"v":"x \\"y\\"","t":"a \\"b\\"&c/{key}"}'],
  ['v={value}', 'x-www-form-urlencoded', 'v=x%20%22y%22'],
  ['{value}', 'plain', 'x "y"'],
])('escapes the placeholders of the body %j', (body, type, expected) => {
  const template = parse({ read, write: { post: '/{key}?t=${TOKEN}', body } });
  const values = { key: 'k/1', value: 'x "y"' };
  expect(buildRequest(template.entries.write as Entry, values, template.variables)).toEqual({
    method: 'POST',
    path: '/k%2F1?t=a%20%22b%22%26c%2F%7Bkey%7D',
    headers: { 'content-type': expect.stringContaining(type) },
    body: expected,
  });
});

test.each<[object, number, string, unknown]>([
  [{}, 200, '5\n', 5],
  [{}, 200, '"5"', 5],
  [{}, 200, '["1", 2]', [1, 2]],
  [{}, 200, '[1152921504606846977]', ['1152921504606846977']],
  [{}, 404, 'not found', null],
  [{}, 499, '', /^HTTP 499$/],
  [{}, 200, '', /^no value in HTTP 200$/],
  [{}, 200, '{"v": 5}', /"value" selects no number/],
  [{}, 500, 'out of\nmemory', /^HTTP 500 out of memory$/],
  [{ value: '$.rows[0].v' }, 200, '{"rows": [{"v": "5"}]}', 5],
  [{ value: 'v' }, 200, '{"v": null}', null],
  [{ value: 'v' }, 200, '{"error": "timeout"}', /^no v in HTTP 200/],
  [{ value: 'v', absent: 'missing' }, 200, '{}', null],
  [{ value: 'v', absent: 'missing' }, 200, '<html>', /^no v in/],
  [{ absent: { status: 200, body: 'no key' } }, 200, 'error: no key', null],
  [{ ok: { status: 200, body: '"ok"' }, value: 'v' }, 200, '{"v": 1}', /^HTTP 200/],
  [{ value: '0.v', encoding: 'base64' }, 200, '[{"v": "NQ=="}]', 5],
  [{ encoding: 'base64' }, 200, 'MTIz\n', 123],
  [{ encoding: 'base64' }, 200, '<html>', /selects no base64 text/],
  [{ rejected: 503 }, 503, 'no leader', /^HTTP 503 no leader$/],
])('with %j, a read interprets %i %j as %s', (fields, status, body, expected) => {
  const entry = parse({ read: { ...read, ...fields }, write }).entries.read as Entry;
  const result = (): unknown => interpret(entry, { status, body });
  if (expected instanceof RegExp) expect(result).toThrow(expected);
  else expect(result()).toEqual(expected);
});

test('a 64-bit version is not rounded', () => {
  const entry = parse({ read: { ...read, version: 'rev' }, write }).entries.read as Entry;
  const body = '{"rev": 1152921504606846977}';
  expect(selectVersion(entry, { status: 200, body })).toBe('1152921504606846977');
});

test('a value is either read back unchanged or not sent', async () => {
  const { entries } = parse({ read, write });
  const scalar = fc.oneof(fc.integer(), fc.string(), fc.json());
  await fc.assert(
    fc.property(fc.oneof(scalar, fc.array(scalar)), (value) => {
      let body;
      try {
        ({ body = '' } = buildRequest(entries.write as Entry, { key: 'k', value }, {}));
      } catch (error) {
        expect(error).toBeInstanceOf(Definite);
        return;
      }
      expect(interpret(entries.read as Entry, { status: 200, body })).toEqual(value);
    }),
    { numRuns: cases(300) },
  );
});

test('a damaged template either yields requests or is rejected with a message', async () => {
  const valid = { read, write, cas, headers: { A: '${TOKEN}' } };
  const names =
    'get put body headers value version encoding absent mismatch rejected ok status __proto__'.split(
      ' ',
    );
  const withField = fc
    .tuple(fc.constantFrom('read', 'write', 'cas'), fc.constantFrom(...names), fc.jsonValue())
    .map(([entry, name, value]) =>
      JSON.stringify({ ...valid, [entry]: { ...valid[entry], [name]: value } }),
    );
  const piece = fc.constantFrom(
    ...'{}[]:,"\'&*!#%$\n\t\0-?'.split(''),
    '${',
    '<<: ',
    '!!binary ',
    '!!set ',
  );
  const withText = fc
    .tuple(fc.constantFrom(YAML, JSON.stringify(valid)), fc.nat(200), fc.nat(5), piece)
    .map(([text, at, removed, added]) => text.slice(0, at) + added + text.slice(at + removed));
  await fc.assert(
    fc.property(fc.oneof(withField, withText), (text) => {
      let template;
      try {
        template = parse(text);
      } catch (error) {
        expect(error).toBeInstanceOf(UserError);
        return;
      }
      for (const entry of Object.values(template.entries))
        buildRequest(entry, { key: 'k', value: 1, expected: 2 }, template.variables);
    }),
    { numRuns: cases(1_000) },
  );
});
