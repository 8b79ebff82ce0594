/** Decodes the text files that users supply. A file is UTF-8 unless its byte order mark says UTF-16. */
import { UserError } from './user-error.ts';

export class InvalidTextError extends UserError {}

const BYTE_ORDER_MARKS = [
  ['utf-8', [0xef, 0xbb, 0xbf]],
  ['utf-16le', [0xff, 0xfe]],
  ['utf-16be', [0xfe, 0xff]],
] as const;

/** Returns the encoding that the file's byte order mark names, if it has one. */
export function findMarkedEncoding(start: Uint8Array): string | undefined {
  return BYTE_ORDER_MARKS.find(([, mark]) => mark.every((byte, i) => start[i] === byte))?.[0];
}

/** Decodes a whole file. Throws a `UserError` that names the line of the first invalid byte. */
export function decodeText(bytes: Uint8Array, name: string): string {
  return createLineDecoder(bytes, name)(bytes);
}

/** Returns a function that decodes successive blocks of a file one line at a time, so that an error can name its line. */
export function createLineDecoder(start: Uint8Array, name: string): (block: Uint8Array) => string {
  const decoder = new TextDecoder(findMarkedEncoding(start), { fatal: true });
  const encoding = decoder.encoding.toUpperCase();
  const lineFeedBytes = encoding === 'UTF-16LE' ? 2 : 1;
  let line = 1;
  return (block) => {
    let text = '';
    for (let from = 0, to = 0; from < block.length; from = to) {
      const lineFeed = block.indexOf(0x0a, from);
      to = lineFeed === -1 ? block.length : lineFeed + lineFeedBytes;
      try {
        const part = decoder.decode(block.subarray(from, to), { stream: true });
        if (part.includes('\n')) line++;
        text += part;
      } catch {
        throw new InvalidTextError(
          `${name}, line ${line}: the text is not valid ${encoding}.`,
          'Save the file as UTF-8, or convert it, as in iconv -f WINDOWS-1252 -t UTF-8.',
        );
      }
    }
    return text;
  };
}
