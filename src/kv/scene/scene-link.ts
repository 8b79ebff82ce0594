/** Encodes scenes as URL fragments, compressing long ones. It works in both Node and browsers. */
const MAX_PLAIN_LENGTH = 300;
const COMPRESSED_PREFIX = 'z=';

/** Encodes a scene's text as a URL fragment. */
export async function packScene(text: string): Promise<string> {
  if (text.length <= MAX_PLAIN_LENGTH) return text;
  const bytes = await transform(new Blob([text]), new CompressionStream('deflate-raw'));
  const base64 = Buffer.from(bytes).toString('base64');
  return COMPRESSED_PREFIX + base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Decodes a URL fragment into the scene's text. */
export async function unpackScene(packed: string): Promise<string> {
  if (!packed.startsWith(COMPRESSED_PREFIX)) return packed;
  const base64 = packed.slice(COMPRESSED_PREFIX.length).replaceAll('-', '+').replaceAll('_', '/');
  const bytes = new Uint8Array(Buffer.from(base64, 'base64'));
  const text = await transform(new Blob([bytes]), new DecompressionStream('deflate-raw'));
  return new TextDecoder().decode(text);
}

async function transform(
  blob: Blob,
  stream: CompressionStream | DecompressionStream,
): Promise<ArrayBuffer> {
  return new Response(blob.stream().pipeThrough(stream)).arrayBuffer();
}
