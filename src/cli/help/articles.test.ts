/** Every name that a summary can print is a topic of `hermes help`. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { sourceConfig } from '../../../scripts/docs/write.ts';
import { wordOf } from '../../base/words.ts';
import { CHECKER_NAMES } from '../../checkers/check-names.ts';
import { SEVERITY } from '../../checkers/elle/analyze.ts';
import { MODEL_NAMES as CONSISTENCY_MODELS, forbiddenBy } from '../../checkers/elle/models.ts';
import { MODEL_NAMES } from '../../checkers/models/models.ts';
import { LOG_ANOMALIES } from '../../checkers/properties/kafka-findings.ts';
import { FAULT_KINDS, shapeNames } from '../../nemesis/kinds.ts';
import { OPTIONS } from '../../runner/options/option-table.ts';
import { WORKLOADS } from '../../runner/setup/user-modules.ts';
import { PROTOCOL_NAMES } from '../../kv/protocols/protocols.ts';
import { findArticle } from './articles.ts';
import { FLAG_GROUPS } from './flag-groups.ts';
import { listNameTables } from './name-tables.ts';

const source = fileURLToPath(new URL('../..', import.meta.url));
const config = await sourceConfig();
const tables = await listNameTables();

/** Returns the string literals in every match of the pattern, for the names that have no registry at run time. */
function scan(files: string, pattern: RegExp): string[] {
  const texts = globSync(files, { cwd: source })
    .filter((file) => !/\.(test|case)\.ts$/.test(file))
    .map((file) => readFileSync(join(source, file), 'utf8'));
  const matches = texts.flatMap((text) => text.match(pattern) ?? []).join('\n');
  return [...new Set(Array.from(matches.matchAll(/'([\w -]+)'/g), ([, name = '']) => name))];
}

/** Matches the type in a call that creates an anomaly, and in an object literal that goes on to explain one. */
const ANOMALY_TYPE =
  /(?:Anomaly|\b\w+\.add)\(\s*'[\w-]+',|type: '[\w-]+',(?=.{0,100}\bwhy\b.{0,600}\boperations\b)/gs;

const anomalies = [
  ...SEVERITY,
  ...LOG_ANOMALIES,
  ...forbiddenBy(CONSISTENCY_MODELS),
  ...scan('{checkers,runner}/**/*.ts', ANOMALY_TYPE),
  ...scan('checkers/analyze/run-findings.ts', /RUN_ANOMALIES[^=]*= new Set\([^)]*/g),
];
const reasons = scan('checkers/**/*.ts', /type UnknownReason =[^;]+/g);

test.each(
  Object.entries({
    faults: FAULT_KINDS,
    shapes: FAULT_KINDS.flatMap((kind) =>
      shapeNames(kind).flatMap((shape) => [shape, `${kind}:${shape}`]),
    ),
    workloads: WORKLOADS,
    checkers: CHECKER_NAMES,
    models: MODEL_NAMES,
    'consistency models': CONSISTENCY_MODELS,
    protocols: PROTOCOL_NAMES,
    anomalies,
    'reasons of unknown': reasons,
    'forms of anomalies': scan('checkers/linearizability/anomaly-form.ts', /'\w+ \w+'/g),
    algorithms: scan('checkers/**/*.ts', /type AlgorithmUsed =[^;]+/g),
  }),
)('explains all %s', (_, names) => {
  expect(names.length).toBeGreaterThan(3);
  expect(names.filter((name) => findArticle(name, tables) === undefined)).toEqual([]);
  // A command of the same name would take precedence.
  expect(names.filter((name) => config.findCommand(name) !== undefined)).toEqual([]);
});

test('the glossary defines the anomalies and reasons, so that a verdict suggests their help', () => {
  expect(anomalies).toEqual(
    expect.arrayContaining(['wrong-total', 'divergent', 'log-pattern', 'no-echo']),
  );
  expect([...anomalies, ...reasons].filter((name) => wordOf(name) === undefined)).toEqual([]);
});

test('every row has a description, and every kind of fault is defined as a fault', () => {
  expect(
    tables.flatMap(({ rows }) => rows).filter(({ description }) => description === ''),
  ).toEqual([]);
  for (const kind of FAULT_KINDS) expect(wordOf(kind)?.means, kind).toMatch(/^A fault that /);
});

test.each([
  ['faults', FAULT_KINDS],
  ['workloads', WORKLOADS],
  ['checkers', CHECKER_NAMES],
])('the topic %s lists its registry', (topic, names) => {
  expect(findArticle(topic, tables)?.tables[0]?.rows.map(({ name }) => name)).toEqual(names);
});

test('a name with several meanings has a row for each', () => {
  const titles = findArticle('Counter', tables)?.tables.map(({ title }) => title);
  expect(titles).toEqual(['workloads', 'checkers', 'models']);
});

test('every option is listed by a topic', () => {
  const listed = FLAG_GROUPS.map(({ topic }) => findArticle(topic, tables)?.flagGroup?.heading);
  expect(Object.values(OPTIONS).filter(({ group }) => !listed.includes(group))).toEqual([]);
});
