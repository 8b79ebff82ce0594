/** The compiler checks the labels of typed lines. These tests also find those in formatted strings, and unused ones. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { ASSERTION_KINDS } from '../checkers/assertions/observations.ts';
import { STATUSES } from '../report/hunt/group-lines.ts';
import { explainLabel, LABELS } from './labels.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const sources = globSync(
  '{commands,src/{report,cli,search,checkers/{steps,serial}}}/**/*.{ts,tsx}',
  { cwd: ROOT },
)
  .filter((file) => !/\.(?:test|case)\.tsx?$/.test(file))
  .map((file) => readFileSync(join(ROOT, file), 'utf8').replaceAll(/\/\*\*[^]*?\*\//g, ''));

/** Matches the source of a file that creates typed lines. */
const HAS_LINES = /\b(?:Line|withText|labelled|labelRows)\b[^;]* from '.*\/text\.ts'/;
/** Matches `['label', text]`, but neither a command nor a longer row of a table. */
const IN_LINE = /\[\s*'(?!hermes )([a-z][a-z\d -]*)',(?!\s*(?:\.\.\.|'[^']*',\s*['.]))/g;
const IN_CALL = /\b(?:labelRows|featureLine)\(\s*'([a-z][a-z -]*)'/g;
/** Matches a string that starts with an indented label and its padding. */
const IN_STRING = /[`'] {2}([a-z]+(?: [a-z]+)?) {2,}/g;

/** These labels come from a variable or a condition, or have no padding. */
const COMPUTED = [
  ...ASSERTION_KINDS,
  ...Object.keys(STATUSES),
  'log of',
  'from',
  'also invalid',
  'missing',
  'confirmed',
  'differs',
];

function listPrintedLabels(): string[] {
  const labels = sources.flatMap((source) =>
    [IN_STRING, IN_CALL, ...(HAS_LINES.test(source) ? [IN_LINE] : [])].flatMap((pattern) =>
      Array.from(source.matchAll(pattern), ([, label = '']) => label),
    ),
  );
  return [...new Set(labels)];
}

test('every label in the source of a summary has an explanation', () => {
  const labels = listPrintedLabels();
  expect(labels).toEqual(expect.arrayContaining(['masked', 'not crashed', 'trigger', 'groups']));
  expect(labels.filter((label) => explainLabel(label) === undefined)).toEqual([]);
});

test('every explained label is printed', () => {
  const printed = [...listPrintedLabels(), ...COMPUTED];
  const others = Object.keys(LABELS).filter((label) => !printed.includes(label));
  expect(others).toEqual([]);
});

test('a label is found in any case, and with the name of its node', () => {
  expect(explainLabel(' Not Tested ')).toBe(LABELS['not tested']);
  expect(explainLabel('log of n1')).toBe(LABELS['log of']);
  expect(explainLabel('constructor')).toBeUndefined();
});
