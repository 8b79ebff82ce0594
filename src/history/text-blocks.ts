/**
 * Supplies every history reader with the text of a file in blocks, as UTF-8 with line feeds. The code fences and
 * comments around a history that was pasted from a web page or a chat are removed.
 */
import { isUtf8 } from 'node:buffer';
import { eachBlock } from './blocks.ts';
import { encodingOf, recoder, wholeCharacters } from './encodings.ts';
import { type Between, type Take, feeding } from './feeding.ts';

/** Thrown if a file is not valid UTF-8. The caller must read it again with `legacy` set. */
export class LegacyText extends Error {
  readonly code = 'LEGACY_TEXT';
}

interface TextOptions {
  /** Whether the file uses a legacy code page. */
  readonly legacy?: boolean;
  readonly between?: Between | undefined;
}

/**
 * Like `eachBlock`, but decodes the text. A legacy code page cannot be identified, but any single-byte decoding keeps
 * distinct strings distinct, which is sufficient for a verdict.
 */
export async function eachText(
  path: string,
  take: Take,
  { legacy = false, between }: TextOptions = {},
): Promise<boolean> {
  return eachBlock(path, takingBytes(take, legacy), between);
}

/** Returns a consumer that decodes the raw bytes of a file. */
export function takingBytes(given: Take, legacy = false): Take {
  const take = withoutFrame(given);
  let taking: Take | undefined;
  return (bytes, last) => {
    taking ??= recoding(bytes, take, legacy) ?? expectingUtf8(take);
    return taking(bytes, last);
  };
}

function expectingUtf8(take: Take): Take {
  return (bytes, last) => {
    refuseLegacy(bytes);
    return take(bytes, last);
  };
}

/** Returns `undefined` if the file needs no transcoding. */
function recoding(first: Buffer, take: Take, legacy: boolean): Take | undefined {
  const encoding = encodingOf(first, legacy);
  if (encoding === undefined) return undefined;
  const recode = recoder(encoding);
  const feed = feeding(take);
  return (bytes, last) => {
    const utf8 = encoding.name === 'utf-8';
    if (utf8) refuseLegacy(bytes);
    const whole = utf8 && !last ? wholeCharacters(bytes) : bytes.length;
    return feed(recode(bytes.subarray(0, whole), last), last) ? whole : -1;
  };
}

function refuseLegacy(bytes: Buffer): void {
  if (!isUtf8(bytes.subarray(0, wholeCharacters(bytes)))) throw new LegacyText();
}

/** Matches code fences and comments before the history. */
const ABOVE = /^(?:\s*(?:```|~~~|\/\/).*\n)+|^(?:\s*#[ \t!].*\n)+(?=\s*[[{(])/;
const BELOW = /\n[ \t]*(?:```|~~~)\s*$/;
/** The characters with which such lines can start. */
const BEGINNINGS = Buffer.from('`~/# \t\n');
/** The number of bytes that are searched at each end of the file. */
const LOOKED_AT = 4096;

/** Overwrites fences and comments with spaces, which preserves the line numbers. */
function withoutFrame(take: Take): Take {
  let framed: boolean | undefined;
  return (bytes, last) => {
    framed ??= blankAbove(bytes);
    if (framed && last) {
      const from = Math.max(0, bytes.length - LOOKED_AT);
      const found = BELOW.exec(bytes.toString('latin1', from));
      if (found !== null) blank(bytes, from + found.index, bytes.length);
    }
    return take(bytes, last);
  };
}

/** Returns whether anything was overwritten. */
function blankAbove(bytes: Buffer): boolean {
  if (!BEGINNINGS.includes(bytes[0] ?? 0)) return false;
  const [above = ''] = ABOVE.exec(bytes.toString('latin1', 0, LOOKED_AT)) ?? [];
  blank(bytes, 0, above.length);
  return above !== '';
}

function blank(bytes: Buffer, from: number, to: number): void {
  for (let at = from; at < to; at++) if (bytes[at] !== 0x0a) bytes[at] = 0x20;
}
