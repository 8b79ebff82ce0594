/** Scenes as the end of an address, long ones compressed. Works the same in Node and in a browser. */
const LONG = 300;
const PACKED = 'z=';

/** What stands behind the # of the page's address. */
export async function packScene(text: string): Promise<string> {
  if (text.length <= LONG) return text;
  const bytes = await through(new Blob([text]), new CompressionStream('deflate-raw'));
  const base64 = Buffer.from(bytes).toString('base64');
  return PACKED + base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** The text of the scene again. */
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
