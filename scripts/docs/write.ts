/** Implements `npm run docs`, which regenerates the generated parts of the documentation. */
import { readFileSync, writeFileSync } from 'node:fs';
import { Config } from '@oclif/core';
import { listBugs } from '../../src/kv/bugs/bug-list.ts';
import { findBugExamples } from '../../src/kv/bugs/bug-examples.ts';
import type { DetectionResults } from '../../src/kv/bugs/detect-bug.ts';
import { configureSourceLoading } from '../source-loading.ts';
import { renderBugTable } from './bugs-page.ts';
import { builtInWorkloads, PAGES_WITH_TABLES, withTables } from './checks-page.ts';
import { commandsPage } from './commands-page.ts';
import { glossaryPage } from './glossary-page.ts';
import { withDiagrams } from './diagrams.ts';
import { withPromises } from './promises-page.ts';
import { withFileContents } from './fenced-blocks.ts';
import { docPath, readDoc, ROOT } from './paths.ts';
import { PICTURES } from './pictures/pictures.ts';

/** Loads the commands from source, so that no build is needed. */
export async function sourceConfig(): Promise<Config> {
  return Config.load(configureSourceLoading());
}

/** Returns an example file with the imports that a user's project would have. */
export function exampleFile(path: string): string {
  return readFileSync(`${ROOT}${path}`, 'utf8').replaceAll("'../../src/api.ts'", "'hermes'");
}

/** Returns the findings page with its diagrams regenerated. */
export async function findingsDoc(): Promise<string> {
  return withDiagrams(readDoc('store/findings.md'));
}

/** Returns the page of injectable bugs, including the results of `npm run bugs`. */
export async function bugsDoc(): Promise<string> {
  const results = readDoc('bugs.json');
  const bugs = listBugs();
  return renderBugTable(bugs, JSON.parse(results) as DetectionResults, await findBugExamples(bugs));
}

if (import.meta.main) {
  for (const page of ['../README.md', 'reference/library.md'])
    writeFileSync(docPath(page), withFileContents(readDoc(page), exampleFile));
  writeFileSync(docPath('reference/glossary.md'), glossaryPage());
  writeFileSync(docPath('store/bugs.md'), await bugsDoc());
  writeFileSync(docPath('store/findings.md'), await findingsDoc());
  writeFileSync(
    docPath('reference/targets.md'),
    await withPromises(readDoc('reference/targets.md')),
  );
  for (const name of PAGES_WITH_TABLES) {
    const page = docPath(`reference/${name}`);
    writeFileSync(page, withTables(readFileSync(page, 'utf8'), await builtInWorkloads()));
  }
  for (const [path, draw] of Object.entries(PICTURES)) writeFileSync(docPath(path), await draw());
  writeFileSync(docPath('reference/commands.md'), commandsPage(await sourceConfig()));
}
