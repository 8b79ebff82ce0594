import { expect, test } from 'vitest';
import { executableBlocks, withFileContents } from './fenced-blocks.ts';

test('extracts commands, files, exit codes and expected output, and ignores other blocks', () => {
  const page = `# Title
\`\`\`sh
npx hermes fuzz
\`\`\`
\`\`\`
a picture
\`\`\`
<!-- shows: ✘ invalid -->
<!-- shows: key k3 -->

\`\`\`sh exit=1 slow
npx hermes fuzz --bug M2
echo
\`\`\`
\`\`\`ts file=examples/mine/a.test.ts
import 'x';
\`\`\`
<!-- shows: ignored, because text follows -->
text
\`\`\`sh
true
\`\`\`
`;
  expect(executableBlocks(page)).toEqual([
    {
      line: 2,
      language: 'sh',
      text: 'npx hermes fuzz\n',
      file: undefined,
      exit: 0,
      mayFail: false,
      isSlow: false,
      shows: [],
    },
    {
      line: 11,
      language: 'sh',
      text: 'npx hermes fuzz --bug M2\necho\n',
      file: undefined,
      exit: 1,
      mayFail: false,
      isSlow: true,
      shows: ['✘ invalid', 'key k3'],
    },
    {
      line: 15,
      language: 'ts',
      text: "import 'x';\n",
      file: 'examples/mine/a.test.ts',
      exit: 0,
      mayFail: false,
      isSlow: false,
      shows: [],
    },
    {
      line: 20,
      language: 'sh',
      text: 'true\n',
      file: undefined,
      exit: 0,
      mayFail: false,
      isSlow: false,
      shows: [],
    },
  ]);
});

test('replaces the body of each file block and leaves other blocks unchanged', () => {
  const page = 'a\n```ts file=x.ts\nold\n```\nb\n```ts\nkept\n```\n```ts file=y.ts\n```\n';
  expect(withFileContents(page, (path) => `${path}!\n$&\n`)).toBe(
    'a\n```ts file=x.ts\nx.ts!\n$&\n```\nb\n```ts\nkept\n```\n```ts file=y.ts\ny.ts!\n$&\n```\n',
  );
});
