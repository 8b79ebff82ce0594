import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readDoc, ROOT } from './paths.ts';

/** The operating system and other tools define these variables, so they are not settings of hermes. */
const STANDARD = new Set(['KUBERNETES_SERVICE_HOST', 'PATH', 'SHELL', 'SUDO_GID', 'SUDO_UID']);

/** The ways in which the source names a variable. The first group of each holds one or more names. */
const USES = [
  /\benv(?:\.|\[')([A-Z][A-Z_]+)\b/g,
  /\bconst \{([^{}]+)\} = (?:process\.)?env\b/g,
  /\[([^[\]]+)\]\.some\(\(\w+\) => env\[/g,
  /(?:Variable:|_VARIABLE =|'X-[\w-]+':) '([A-Z_]+)'/g,
  /(?<!const )\b((?:HERMES|ANTITHESIS)_[A-Z_]+)(?=: |\$\{|['"])/g,
];

const source = globSync('{bin,commands,src,targets,workloads}/**/*.{js,ts,tsx}', {
  cwd: ROOT,
  exclude: ['**/node_modules', '**/*.{test,case}.*'],
})
  .map((path) => readFileSync(`${ROOT}${path}`, 'utf8'))
  .join('\n');

const firstCells = readDoc('reference/environment.md').match(/^\|[^|]+/gm) ?? [];
const documented = listNames(firstCells.join(' ').replaceAll(/<.*?>_?/g, ''));

test('the page lists every variable that the source uses', () => {
  const used = USES.flatMap((use) =>
    Array.from(source.matchAll(use), ([, names = '']) => listNames(names)).flat(),
  );
  expect(used).toContain('HERMES_STATE');
  expect(used.filter((name) => !documented.includes(name) && !STANDARD.has(name))).toEqual([]);
});

test('the source uses every variable that the page lists', () => {
  expect(documented.filter((name) => !source.includes(name))).toEqual([]);
});

function listNames(text: string): string[] {
  return text.match(/\b[A-Z][A-Z_]+\b/g) ?? [];
}
