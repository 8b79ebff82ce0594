import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { encodeBody } from './http-body.ts';

const BYTES = new TextEncoder().encode('abc');

test('encodes FormData with its boundary, whatever type the caller has set', async () => {
  const form = new FormData();
  form.set('a', '1');
  form.set('file', new Blob([BYTES]), 'x.bin');
  const { type = '', bytes } = await encodeBody(form, { 'Content-Type': 'multipart/form-data' });
  const received = await new Response(bytes, { headers: { 'content-type': type } }).formData();
  expect(received.get('a')).toBe('1');
  expect(await (received.get('file') as Blob).text()).toBe('abc');
});

test.each([
  [BYTES.buffer, 'application/octet-stream', 'abc'],
  [new DataView(BYTES.buffer, 1), 'application/octet-stream', 'bc'],
  [new Blob(['a,b'], { type: 'text/csv' }), 'text/csv', 'a,b'],
  [new URLSearchParams({ a: '1' }), 'application/x-www-form-urlencoded', 'a=1'],
  [
    { a: new URL('a:b'), b: undefined, c: {}, d: null },
    'application/json',
    '{"a":"a:b","c":{},"d":null}',
  ],
])('encodes %o as %s', async (body, expectedType, text) => {
  const { type, bytes } = await encodeBody(body, {});
  expect([type, await new Response(bytes).text()]).toEqual([expectedType, text]);
});

test.each([
  ['Map in a body', new Map([[1, 2]])],
  ['Set in "tags"', { tags: new Set([1]) }],
  ['Blob in "file"', { file: new Blob(['x']) }],
  ['Uint8Array in "file"', { file: BYTES }],
  ['BigInt in "id"', { id: 1n }],
  ['Promise in a body', Promise.resolve({})],
  ['ReadableStream in a body', new ReadableStream()],
  ['stream in a body', Readable.from('x')],
])('rejects a %s', async (what, body) => {
  await expect(encodeBody(body, {})).rejects.toThrow(`cannot send the ${what} as JSON`);
});
