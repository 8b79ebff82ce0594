import { globSync, readFileSync } from 'node:fs';
import { format, type FormatConfig } from 'oxfmt';
import { expect, test } from 'vitest';
import { readDoc, ROOT } from './paths.ts';

const config = JSON.parse(readFileSync(`${ROOT}.oxfmtrc.json`, 'utf8')) as FormatConfig;

// The formatter skips Markdown files, because it would pad their tables.
test.each(globSync('guides/*.md', { cwd: `${ROOT}docs` }))(
  'the code in %s is formatted',
  async (page) => {
    const blocks = readDoc(page).matchAll(/^```(ts|js)\b.*\n([^]*?)^```$/gm);
    for (const [, language, source = ''] of blocks)
      expect(await format(`block.${language}`, source, config)).toEqual({
        code: source,
        errors: [],
      });
  },
);
