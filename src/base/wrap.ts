/** Matches a word with its leading spaces. A number and its unit count as one word. */
export const WORD = / *[^ ]+(?:(?<=\d) (?:[nµm]?s|min|h|%|[kMG]?B)(?!\w))?/g;

/** Wraps text into lines of at most `columns` characters. A longer word gets a line of its own. */
export function wrap(text: string, columns: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const part of text.match(WORD) ?? []) {
    const word = part.trimStart();
    if (line === '') line = word;
    else if (line.length + part.length <= columns) line += part;
    else {
      lines.push(line);
      line = word;
    }
  }
  return [...lines, line];
}
