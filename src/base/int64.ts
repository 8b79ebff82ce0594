import { latin1Text } from './encodings.ts';

/** Parses a 64-bit integer in canonical decimal form, as Redis does. Returns undefined for anything else. */
export function parseInt64(bytes: Uint8Array): bigint | undefined {
  if (bytes.length > 20) return undefined;
  const text = latin1Text(bytes);
  if (!/^(0|-?[1-9]\d*)$/.test(text)) return undefined;
  const number = BigInt(text);
  return BigInt.asIntN(64, number) === number ? number : undefined;
}
