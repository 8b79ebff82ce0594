/** Checks that every protocol rule that the source cites, such as or AB-8, is defined in the documentation. */
import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readDoc } from './paths.ts';

const PAGES = [
  'protocol.md',
  'protocols.md',
  'raft.md',
  'zab.md',
  'paxos.md',
  'epaxos.md',
  'gryff.md',
  'wpaxos.md',
];
/** Matches the ID of a rule. */
const RULE = /\b(?:R|L|AB|CQ|RF|RS|ZB|PX|PQ|EP|GR|WP)-\d+(?:\.\d+)?\b/g;
/** Matches a section reference that names no available document. References to the paper are allowed. */
const DANGLING_SECTION = /\b(?:spec|rules?) §|\(§(?![^)]*of the paper)/;

function sources(): [path: string, text: string][] {
  const root = new URL('../../', import.meta.url);
  return ['src', 'workloads', 'commands', 'bench'].flatMap((directory) =>
    readdirSync(new URL(directory, root), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(?:tsx?|txt|md)$/.test(name))
      .map((name): [string, string] => {
        const path = `${directory}/${name}`;
        return [path, readFileSync(new URL(path, root), 'utf8')];
      }),
  );
}

/** Returns the rules that a page defines, either in the first cell of a row or at the start of a sentence. */
function definedRules(page: string): string[] {
  const text = readDoc(`store/${page}`);
  return [...text.matchAll(/^\| (\S+) \||\b([A-Z]+-\d+\.\d+): /gm)].map(([, a, b]) => a ?? b ?? '');
}

test('every cited rule is defined', () => {
  const known = new Set(PAGES.flatMap(definedRules));
  const quoted = sources().flatMap(([path, text]) =>
    [...text.matchAll(RULE)]
      .filter(([rule]) => !known.has(rule))
      .map(([rule]) => `${path}: ${rule}`),
  );
  expect([...new Set(quoted)]).toEqual([]);
  expect(known.size).toBeGreaterThan(50);
});

test('the source cites no section of an unavailable document', () => {
  const quoted = sources().filter(([, text]) => DANGLING_SECTION.test(text));
  expect(quoted.map(([path]) => path)).toEqual([]);
});
