/** Encodes the body of a test's HTTP request. */
import { Stream } from 'node:stream';
import { types } from 'node:util';
import { WorkloadError } from '../../base/client-error.ts';

interface EncodedBody {
  readonly type?: string;
  readonly bytes?: string | Uint8Array;
}

const BYTES_TYPE = 'application/octet-stream';

/** A body is JSON, unless it is a form, bytes, or text whose content type the caller has set. */
export async function encodeBody(
  body: unknown,
  headers: Readonly<Record<string, string>>,
): Promise<EncodedBody> {
  if (body === undefined) return {};
  const [, type] = Object.entries(headers).find(([name]) => /^content-type$/i.test(name)) ?? [];
  if (typeof body === 'string' && type !== undefined) return { type, bytes: body };
  if (body instanceof URLSearchParams)
    return { type: type ?? 'application/x-www-form-urlencoded', bytes: body.toString() };
  // The caller's type would lack the boundary between the parts.
  if (body instanceof FormData) return readEncoded(new Response(body));
  if (body instanceof Blob || types.isArrayBuffer(body) || ArrayBuffer.isView(body))
    return readEncoded(new Response(body as Blob), type);
  return { type: type ?? 'application/json', bytes: JSON.stringify(body, rejectLostValue) };
}

async function readEncoded(encoded: Response, type?: string): Promise<EncodedBody> {
  return {
    type: type ?? encoded.headers.get('content-type') ?? BYTES_TYPE,
    bytes: new Uint8Array(await encoded.arrayBuffer()),
  };
}

/** JSON would turn a Map, a promise or a nested file into `{}`, and a stream into its internal state. */
function rejectLostValue(name: string, value: unknown): unknown {
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  const isOpaque =
    !/^(?:Object|Array|String|Number|Boolean|Null|Undefined)$/.test(tag) &&
    Object.keys(value as object).length === 0;
  const isMethod = typeof value === 'function' && name !== '';
  if (isMethod || !(isOpaque || value instanceof Stream || ArrayBuffer.isView(value))) return value;
  throw new WorkloadError(
    `http cannot send the ${value instanceof Stream ? 'stream' : tag} in ${name === '' ? 'a body' : `"${name}"`} as JSON.`,
    'A body is plain data, FormData, URLSearchParams, a Blob or bytes.',
  );
}
