/** Lists the names in the registries of faults, workloads, checkers, models and protocols, for `hermes help`. */
import { wordOf } from '../../base/words.ts';
import { CHECKER_NAMES } from '../../checkers/check-names.ts';
import * as elle from '../../checkers/elle/models.ts';
import { kindOfModel, MODEL_NAMES, OPERATIONS } from '../../checkers/models/models.ts';
import { findProperty } from '../../checkers/properties/properties.ts';
import { FAULT_KINDS, type FaultKind, shapeNames } from '../../nemesis/kinds.ts';
import { DEFAULT_NEMESIS } from '../../runner/plan/fault-set.ts';
import { loadWorkload, WORKLOADS } from '../../runner/setup/user-modules.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../../kv/protocols/protocols.ts';
import { firstSentence } from './short-help.ts';

export interface NameRow {
  readonly name: string;
  readonly description: string;
  /** Other names that lead to the row, such as the shapes of a fault. */
  readonly aliases?: readonly string[];
}

export interface NameTable {
  readonly title: string;
  /** The flag that accepts the names. */
  readonly flag: string;
  /** The term of the glossary under which `hermes help` prints the whole table. */
  readonly topic: string;
  readonly rows: readonly NameRow[];
}

export async function listNameTables(): Promise<NameTable[]> {
  const workloads = await Promise.all(WORKLOADS.map(describeWorkload));
  return [
    {
      title: 'faults',
      flag: '--nemesis KIND[:SHAPE],…',
      topic: 'faults',
      rows: FAULT_KINDS.map(describeFault),
    },
    { title: 'schedules', flag: '--nemesis', topic: 'faults', rows: toRows(SCHEDULES) },
    { title: 'workloads', flag: '--workload', topic: 'workloads', rows: workloads },
    {
      title: 'checkers',
      flag: '--checker',
      topic: 'checkers',
      rows: CHECKER_NAMES.map(describeChecker),
    },
    { title: 'models', flag: '--model', topic: 'models', rows: listModels() },
    {
      title: 'consistency models',
      flag: '--expect',
      topic: 'models',
      rows: listConsistencyModels(),
    },
    {
      title: 'protocols',
      flag: '--protocol',
      topic: 'protocols',
      rows: PROTOCOL_NAMES.map(describeProtocol),
    },
  ];
}

function toRows(descriptions: Readonly<Record<string, string>>): NameRow[] {
  return Object.entries(descriptions).map(([name, description]) => ({ name, description }));
}

/** The glossary defines each kind with a sentence that begins "A fault that". */
function describeFault(name: FaultKind): NameRow {
  const effect = firstSentence(wordOf(name)?.means ?? '').replaceAll(/^A fault that |\.$/g, '');
  const mark = DEFAULT_NEMESIS.some((kind) => kind === name) ? ' (default)' : '';
  const shapes = shapeNames(name);
  const shapeLine = shapes.length === 0 ? '' : `\nshapes: ${shapes.join(', ')}`;
  return { name, description: effect + mark + shapeLine, aliases: shapes };
}

const SCHEDULES = {
  none: 'no faults',
  all: 'the default run with every supported kind, except those that must be named, such as power',
  swarm: 'episodes with kinds, shapes and intensities that differ for each seed',
  classic: 'only the episodes, without handovers',
  sweep: 'episodes of each shape that the system tolerates, without overlap',
  fitted: 'overlapping episodes that repeat a few of those shapes',
  combined: 'episodes on one node, during its recovery or right after an election',
  steps: "crashes at a database's disk operations, or faults at each step of an application",
  maintenance: "lets the other faults interrupt the target's maintenance operations",
};

async function describeWorkload(name: string): Promise<NameRow> {
  const { value } = await loadWorkload(name);
  return { name, description: value.about ?? '' };
}

/** The checkers other than properties, which describe themselves. */
const MAIN_CHECKERS: Readonly<Record<string, string>> = {
  linearizable:
    'for each key, some order of the operations respects real time and explains every response',
  elle: 'the transactions satisfy the expected consistency models (hermes help models)',
  divergent: 'all replicas hold the same values at the end of the run',
  'linearizable-updates': 'the updates are linearizable, while a read may return any earlier state',
  assertions: 'every assertion of a test file held',
  suite: 'no assertion or command of a suite failed',
};

function describeChecker(name: string): NameRow {
  return { name, description: MAIN_CHECKERS[name] ?? findProperty(name)?.demands ?? '' };
}

const TRANSACTION_MODELS = {
  'list-append': 'transactions that append to lists and read them',
  'rw-register': 'transactions that write registers and read them',
};

function listModels(): NameRow[] {
  const objects = MODEL_NAMES.map((name) => {
    // The operations whose names begin with `not` are the checker's own form of a mismatch.
    const operations = OPERATIONS[kindOfModel(name)].filter((f) => !f.startsWith('not'));
    return { name, description: `operations: ${operations.join(', ')}` };
  });
  return [...objects, ...toRows(TRANSACTION_MODELS)];
}

/** Weaker models come first, and each is described by what it adds to them. */
function listConsistencyModels(): NameRow[] {
  const byName = Map.groupBy(elle.MODEL_NAMES, elle.canonicalName);
  const listWeaker = (model: string): string[] =>
    [...byName.keys()].filter((other) => other !== model && elle.implies(model, other));
  const weaker = new Map([...byName.keys()].map((name) => [name, listWeaker(name)]));
  const sorted = [...weaker].toSorted(([, a], [, b]) => a.length - b.length);
  return sorted.map(([name, implied]) => {
    const inherited = elle.forbiddenBy(implied);
    // An anomaly such as not-prefix only repeats the name of its model.
    const isNew = (anomaly: string): boolean =>
      !inherited.has(anomaly) && !anomaly.startsWith('not-');
    const aliases = (byName.get(name) ?? []).filter((alias) => alias !== name);
    const clauses = Object.entries({
      implies: implied.filter(
        (model) => !implied.some((other) => weaker.get(other)?.includes(model)),
      ),
      forbids: [...elle.forbiddenBy([name])].filter(isNew),
      'also called': aliases,
    }).flatMap(([verb, names]) => (names.length === 0 ? [] : `${verb} ${names.join(', ')}`));
    return { name, description: clauses.join('; '), aliases };
  });
}

function describeProtocol(name: string): NameRow {
  return { name, description: loadProtocol(name)?.about ?? '' };
}
