/**
 * Copies and serializes plain data with maps and bytes, such as ghost states, messages and events. These are the
 * explorer's hottest functions.
 */

/** Returns a deep copy. Byte arrays are shared because they are never mutated. */
export function copyData<T>(data: T): T {
  if (typeof data !== 'object' || data === null || data instanceof Uint8Array) return data;
  if (Array.isArray(data)) return data.map((item) => copyData<unknown>(item)) as T;
  if (data instanceof Map) {
    const map = new Map<unknown, unknown>();
    for (const [key, value] of data) map.set(key, copyData(value));
    return map as T;
  }
  // Spreading preserves V8's hidden class for the object, which is much faster.
  const copy: Record<string, unknown> = { ...(data as Record<string, unknown>) };
  for (const key in copy) {
    const value = copy[key];
    if (typeof value === 'object') copy[key] = copyData(value);
  }
  return copy as T;
}

/**
 * Returns the same text for equal data, provided that object fields are always in the same order. Map order is ignored.
 */
export function canonicalKey(data: unknown): string {
  if (typeof data === 'string') return `"${data}"`;
  if (typeof data !== 'object' || data === null) return String(data);
  if (data instanceof Uint8Array)
    return `b${data.length}:${Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1')}`;
  if (Array.isArray(data)) {
    let text = '[';
    for (let i = 0; i < data.length; i++) text += `${canonicalKey(data[i])},`;
    return `${text}]`;
  }
  if (data instanceof Map) return mapText(data);
  let text = '{';
  for (const key in data) {
    const value = (data as Record<string, unknown>)[key];
    if (value !== undefined) text += `${key}:${canonicalKey(value)},`;
  }
  return `${text}}`;
}

function mapText(map: ReadonlyMap<unknown, unknown>): string {
  const entries: string[] = [];
  for (const [key, value] of map) entries.push(`${canonicalKey(key)}=${canonicalKey(value)}`);
  return `<${entries.length > 1 ? entries.sort().join() : entries.join()}>`;
}
