/** Encodes scenes as URL fragments, compressing long ones. It works in both Node and browsers. */
const LONG = 300;
const PACKED = 'z=';

/** Encodes a scene's text as a URL fragment. */
export async function packScene(text: string): Promise<string> {
  if (text.length <= LONG) return text;
  const bytes = await through(new Blob([text]), new CompressionStream('deflate-raw'));
  const base64 = Buffer.from(bytes).toString('base64');
  return PACKED + base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Decodes a URL fragment into the scene's text. */
export async function unpackScene(packed: string): Promise<string> {
  if (!packed.startsWith(PACKED)) return packed;
  const base64 = packed.slice(PACKED.length).replaceAll('-', '+').replaceAll('_', '/');
  const bytes = new Uint8Array(Buffer.from(base64, 'base64'));
  const text = await through(new Blob([bytes]), new DecompressionStream('deflate-raw'));
  return new TextDecoder().decode(text);
}

async function through(
  blob: Blob,
  stream: CompressionStream | DecompressionStream,
): Promise<ArrayBuffer> {
  return new Response(blob.stream().pipeThrough(stream)).arrayBuffer();
}
