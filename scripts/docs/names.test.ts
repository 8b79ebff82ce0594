/** The manual is the promise to users' programs, so every flag and JSON field that it names must exist. */
import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readDoc, ROOT } from './paths.ts';
import { sourceConfig } from './write.ts';

/** The manual also names these flags of servers, package managers and benchmark scripts. */
const OTHER_PROGRAMS =
  /^(?:no|at-once|requirepass|api-key|token|auth|data-dir|strict-reconfig-check|initial-.*|.*-urls)$/;

const config = await sourceConfig();
const pages = globSync(['README.md', 'docker/README.md', 'docs/**/*.md'], { cwd: ROOT });

function readFile(path: string): string {
  return readFileSync(`${ROOT}${path}`, 'utf8');
}

function listFlags({ flags }: (typeof config.commands)[number]): string[] {
  const own = Object.values(flags).flatMap((flag) => [
    flag.name,
    ...(flag.aliases ?? []),
    ...(flag.type === 'boolean' && flag.allowNo ? [`no-${flag.name}`] : []),
  ]);
  return [...own, 'help', 'help-all', 'version'];
}

function findMatches(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, match = '']) => match);
}

test.each(pages)('the commands in %s accept their flags', (page) => {
  const text = readFile(page).replaceAll('\\\n', ' ');
  const unknown = findMatches(text, /\bhermes ([a-z][^\n`|;&#)]*)/g).flatMap((line) => {
    const [first = '', second = ''] = line.split(' ');
    const command = config.findCommand(`${first}:${second}`) ?? config.findCommand(first);
    // `hermes help` takes the name of a flag as its topic.
    if (command === undefined || first === 'help') return [];
    // Quoted text and the words after `--` are meant for another program.
    const flags = findMatches(line.replaceAll(/'.*?'|".*?"| -- .*/g, ''), / --([a-z][\w-]*)/g);
    const accepted = listFlags(command);
    return flags.filter((flag) => !accepted.includes(flag)).map((flag) => `${first} --${flag}`);
  });
  expect(unknown).toEqual([]);
});

test.each(pages)('some command has each flag that %s mentions', (page) => {
  const known = new Set(config.commands.flatMap(listFlags));
  const mentioned = findMatches(readFile(page), /`--([a-z][\w-]*)/g);
  expect(mentioned.filter((flag) => !known.has(flag) && !OTHER_PROGRAMS.test(flag))).toEqual([]);
});

test('the source declares or sets each field of the JSON output', () => {
  const source = globSync('{commands,src}/**/*.ts', { cwd: ROOT, exclude: ['**/*.{test,case}.ts'] })
    .map(readFile)
    .join('\n');
  // A word in quotes may be a field's value, such as a kind of fault, and the page formats both in the same way.
  const patterns = [/(\w+)\??:/g, /[{,] (\w+)(?=,| })/g, /'(\w+)'/g];
  const known = new Set(patterns.flatMap((pattern) => findMatches(source, pattern)));
  const fields = findMatches(readDoc('reference/json.md'), /[`.]([a-z]\w*)(?=`)/g);
  expect(fields).toContain('anomalies');
  expect(fields.filter((field) => !known.has(field))).toEqual([]);
});
