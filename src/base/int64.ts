import { latin1Text } from './encodings.ts';

/** The 64-bit integer whose shortest decimal these bytes are, as Redis reads them; undefined: none. */
export function int64Of(bytes: Uint8Array): bigint | undefined {
  if (bytes.length > 20) return undefined;
  const text = latin1Text(bytes);
  if (!/^(0|-?[1-9]\d*)$/.test(text)) return undefined;
  const number = BigInt(text);
  return BigInt.asIntN(64, number) === number ? number : undefined;
}
