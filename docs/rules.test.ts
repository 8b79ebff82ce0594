/** Whoever quotes a rule (R-2.6, AB-8) can look it up: the pages define each one that the sources name. */
import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';

const PAGES = ['protocol.md', 'protocols.md', 'raft.md', 'zab.md', 'paxos.md'];
/** Families of rules by their letters. */
const RULE = /\b(?:R|L|AB|CQ|RF|RS|ZB|PX|PQ)-\d+(?:\.\d+)?\b/g;
/** Sections of a document that is not here. "paper §3.2" and other titles are fine. */
const NOWHERE = /\b(?:spec|rules?) §|\(§/;

function sources(): [path: string, text: string][] {
  const root = new URL('../', import.meta.url);
  return ['src', 'workloads', 'commands', 'bench'].flatMap((folder) =>
    readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(?:tsx?|txt|md)$/.test(name))
      .map((name): [string, string] => {
        const path = `${folder}/${name}`;
        return [path, readFileSync(new URL(path, root), 'utf8')];
      }),
  );
}

/** The first cell of a row, or a sentence that begins with the rule, as pages define them. */
function defined(page: string): string[] {
  const text = readFileSync(new URL(`internals/${page}`, import.meta.url), 'utf8');
  return [...text.matchAll(/^\| (\S+) \||\b([A-Z]+-\d+\.\d+): /gm)].map(([, a, b]) => a ?? b ?? '');
}

test('every rule that is quoted is defined', () => {
  const known = new Set(PAGES.flatMap(defined));
  const quoted = sources().flatMap(([path, text]) =>
    [...text.matchAll(RULE)]
      .filter(([rule]) => !known.has(rule))
      .map(([rule]) => `${path}: ${rule}`),
  );
  expect([...new Set(quoted)]).toEqual([]);
  expect(known.size).toBeGreaterThan(50);
});

test('no section is quoted of a document that is not here', () => {
  const quoted = sources().filter(([, text]) => NOWHERE.test(text));
  expect(quoted.map(([path]) => path)).toEqual([]);
});
