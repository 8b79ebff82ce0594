/**
 * Writes and reads a test directory, so that the test can later be checked, replayed or drawn. `test.json` holds the
 * options and format version, `events.jsonl` the lossless history, and `plan.json` the requests and faults. The other
 * files match Maelstrom's.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import type { TestEvent } from '../history.ts';
import { type Results, buildResults } from '../checkers/results.ts';
import type { Traffic } from '../network/journal.ts';
import { topology } from '../network/topology.ts';
import type { TestPlan } from '../plan.ts';
import { parseJson } from '../../cluster/wire/node-protocol/json.ts';
import type { TestOptions } from '../test-options.ts';
import type { WorkloadOptions } from '../workloads/workload.ts';
import { getWorkload } from '../workloads/workloads.ts';
import { prettyEdn } from '../../history/formats/write-edn.ts';
import { historyEdn, historyText } from './history-text.ts';

/** The format version of `test.json`. */
const FORMAT = 1;

export interface Analysis extends Results {
  readonly history: readonly TestEvent[];
}

export interface CheckInput {
  readonly test: TestOptions;
  readonly history: readonly TestEvent[];
  /** The protocol violations of nodes that wrote invalid messages. */
  readonly broken: readonly string[];
  readonly traffic: Traffic;
}

export function checkTest({ test, history, broken, traffic }: CheckInput): Analysis {
  const workloadResult = getWorkload(test.workload).check(history, workloadOptions(test));
  const { availability } = test;
  return {
    ...buildResults({ history, traffic, workloadResult, availability, broken }),
    history,
  };
}

export function workloadOptions(test: TestOptions): WorkloadOptions {
  const { nodes, latency } = test;
  return { ...test, latencyMs: latency.mean, topology: topology(test.topology, nodes) };
}

export interface StoredTest {
  readonly dir: string;
  readonly test: TestOptions;
  readonly plan: TestPlan;
  readonly history: readonly TestEvent[];
  readonly broken: readonly string[];
}

interface TestRecord {
  readonly test: TestOptions;
  readonly plan: TestPlan;
  readonly analysis: Analysis;
  readonly broken: readonly string[];
}

export function writeTest(dir: string, { test, plan, analysis, broken }: TestRecord): void {
  const write = (name: string, text: string): void => writeFileSync(join(dir, name), text);
  const { history } = analysis;
  write('events.jsonl', history.map((event) => `${JSON.stringify(event)}\n`).join(''));
  write('plan.json', `${JSON.stringify(plan)}\n`);
  write('test.json', `${JSON.stringify({ format: FORMAT, ...test, broken }, null, 2)}\n`);
  write('history.edn', historyEdn(history));
  write('history.txt', historyText(history));
  writeResults(dir, analysis);
}

export function writeResults(dir: string, analysis: Analysis): void {
  const { document, documents = {} } = analysis;
  for (const [name, content] of Object.entries({ ...documents, results: document }))
    writeFileSync(join(dir, `${name}.edn`), `${prettyEdn(content)}\n`);
  for (const { key, result, history } of splitRegisters(analysis)) {
    const keyDir = join(dir, 'independent', String(key));
    mkdirSync(keyDir, { recursive: true });
    writeFileSync(join(keyDir, 'history.edn'), historyEdn(history));
    writeFileSync(join(keyDir, 'results.edn'), `${prettyEdn(result)}\n`);
  }
}

export interface RegisterResult {
  readonly key: unknown;
  readonly result: unknown;
  readonly history: readonly TestEvent[];
}

/**
 * Returns the result and history of each key of a lin-kv test, which are stored under `independent/`. For other
 * workloads, the list is empty.
 */
export function splitRegisters({ document, history }: Analysis): RegisterResult[] {
  const { results } = document['workload'] as { results?: unknown };
  if (!(results instanceof Map)) return [];
  const clients = history.filter(({ process }) => process !== 'nemesis');
  const byKey = Map.groupBy(clients, ({ value }) => (value as readonly [unknown, unknown])[0]);
  return [...(results as ReadonlyMap<unknown, unknown>)].map(([key, result]) => ({
    key,
    result,
    history: (byKey.get(key) ?? []).map((event) => ({
      ...event,
      value: (event.value as readonly [unknown, unknown])[1],
    })),
  }));
}

/** Returns whether a directory holds a test, complete or not. */
export function isTestDirectory(dir: string): boolean {
  return existsSync(join(dir, 'messages.jsonl'));
}

export function isComplete(dir: string): boolean {
  return existsSync(join(dir, 'test.json'));
}

/** Reads a test. Throws a `UserError` if it is missing or incomplete. */
export function readTest(dir: string): StoredTest {
  const read = (name: string): string => {
    const path = join(dir, name);
    if (existsSync(path)) return readFileSync(path, 'utf8');
    throw new UserError(
      `${dir} does not contain a completed test: ${name} is missing.`,
      'Choose a test directory under store/, such as store/latest.',
    );
  };
  const { format, broken, ...test } = JSON.parse(read('test.json')) as TestOptions & {
    format: number;
    broken: readonly string[];
  };
  if (format > FORMAT)
    throw new UserError(
      `${dir} was written by a newer version of hermes (format ${format}).`,
      'Upgrade hermes to read it.',
    );
  const lines = read('events.jsonl').split('\n').filter(Boolean);
  return {
    dir,
    test,
    broken,
    plan: parseJson(read('plan.json')) as TestPlan,
    history: lines.map((line) => parseJson(line) as TestEvent),
  };
}
