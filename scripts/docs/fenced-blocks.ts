/**
 * Extracts the executable blocks of a Markdown page. An `sh` block is a command to run, and a block with `file=PATH` in
 * its info string is a file to create.
 */

export interface Block {
  readonly line: number;
  readonly language: string;
  readonly text: string;
  /** The path from `file=PATH`. */
  readonly file: string | undefined;
  /** The expected exit code from `exit=N`. The default is 0. */
  readonly exit: number;
  /** Whether the info string has the word `may-fail`, which also accepts an invalid run of a system with a rare bug. */
  readonly mayFail: boolean;
  /** Whether the info string has the word `slow`, which leaves the command to the nightly tests. */
  readonly isSlow: boolean;
  /** The texts that the output must contain, from the `<!-- shows: TEXT -->` comments directly above the block. */
  readonly shows: readonly string[];
}

/** Returns the commands and files of a page, in order. */
export function executableBlocks(markdown: string): Block[] {
  const blocks: Block[] = [];
  let shows: string[] = [];
  let open: { line: number; info: string[]; text: string[] } | undefined;
  for (const [index, line] of markdown.split('\n').entries()) {
    if (open !== undefined) {
      if (line.trimEnd() === '```') {
        const block = toBlock(open, shows);
        if (block.language === 'sh' || block.file !== undefined) blocks.push(block);
        [open, shows] = [undefined, []];
      } else open.text.push(line);
      continue;
    }
    const fence = /^```(\S+)(.*)$/.exec(line) ?? /^```()()$/.exec(line);
    const comment = /^<!-- shows: (.*) -->$/.exec(line);
    if (comment?.[1] !== undefined) shows.push(comment[1]);
    else if (fence !== null) {
      const info = [fence[1] ?? '', ...(fence[2] ?? '').trim().split(/\s+/)];
      open = { line: index + 1, info, text: [] };
    } else if (line.trim() !== '') shows = [];
  }
  return blocks;
}

function toBlock(open: { line: number; info: string[]; text: string[] }, shows: string[]): Block {
  const option = (name: string): string | undefined =>
    open.info.find((word) => word.startsWith(`${name}=`))?.slice(name.length + 1);
  return {
    line: open.line,
    language: open.info[0] ?? '',
    text: `${open.text.join('\n')}\n`,
    file: option('file'),
    exit: Number(option('exit') ?? 0),
    mayFail: open.info.includes('may-fail'),
    isSlow: open.info.includes('slow'),
    shows,
  };
}

/** Returns the page with the body of each `file=PATH` block replaced by `read(PATH)`. */
export function withFileContents(markdown: string, read: (path: string) => string): string {
  return markdown.replaceAll(
    /^(```\S+ file=(\S+)[^\n]*\n)[^]*?^```$/gm,
    (_, head: string, path: string) => `${head}${read(path)}\`\`\``,
  );
}
