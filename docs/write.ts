/** Implements `npm run docs`, which regenerates the generated parts of the documentation. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Config, settings } from '@oclif/core';
import { listBugs } from '../src/kv/bugs/bug-list.ts';
import { findBugExamples } from '../src/kv/bugs/bug-examples.ts';
import type { DetectionResults } from '../src/kv/bugs/detect-bug.ts';
import { renderBugTable } from './bugs-page.ts';
import { builtInWorkloads, withTables } from './checks-page.ts';
import { commandsPage } from './commands-page.ts';
import { glossaryPage } from './glossary-page.ts';
import { withDiagrams } from './diagrams.ts';
import { promisesPage } from './promises-page.ts';
import { withFileContents } from './fenced-blocks.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Loads the commands from source, so that no build is needed. */
export async function sourceConfig(): Promise<Config> {
  const pjson = JSON.parse(readFileSync(`${root}package.json`, 'utf8'));
  settings.enableAutoTranspile = false;
  pjson.oclif.commands = {
    strategy: 'pattern',
    target: './commands',
    globPatterns: ['**/*.ts', '!**/*.test.ts'],
  };
  pjson.oclif.helpClass = './src/cli/help.ts';
  return Config.load({ root, pjson, ignoreManifest: true });
}

/** Returns an example file with the imports that a user's project would have. */
export function exampleFile(path: string): string {
  return readFileSync(`${root}${path}`, 'utf8').replaceAll("'../../src/api.ts'", "'hermes'");
}

/** Returns the findings page with its diagrams regenerated. */
export async function findingsDoc(): Promise<string> {
  return withDiagrams(readFileSync(new URL('reference/findings.md', import.meta.url), 'utf8'));
}

/** Returns the page of injectable bugs, including the results of `npm run bugs`. */
export async function bugsDoc(): Promise<string> {
  const results = readFileSync(new URL('bugs.json', import.meta.url), 'utf8');
  const bugs = listBugs();
  return renderBugTable(bugs, JSON.parse(results) as DetectionResults, await findBugExamples(bugs));
}

if (import.meta.main) {
  const library = new URL('reference/library.md', import.meta.url);
  writeFileSync(library, withFileContents(readFileSync(library, 'utf8'), exampleFile));
  writeFileSync(new URL('reference/glossary.md', import.meta.url), glossaryPage());
  writeFileSync(new URL('reference/bugs.md', import.meta.url), await bugsDoc());
  writeFileSync(new URL('reference/findings.md', import.meta.url), await findingsDoc());
  writeFileSync(new URL('reference/promises.md', import.meta.url), await promisesPage());
  for (const name of ['checkers.md', 'workloads.md']) {
    const page = new URL(`reference/${name}`, import.meta.url);
    writeFileSync(page, withTables(readFileSync(page, 'utf8'), await builtInWorkloads()));
  }
  writeFileSync(
    new URL('reference/commands.md', import.meta.url),
    commandsPage(await sourceConfig()),
  );
}
