/** Generates the tables of the reference that are between `<!-- table: NAME -->` and `<!-- /table -->`. */
import { toHeaderName } from '../../src/checkers/check-names.ts';
import {
  canonicalName,
  MODEL_NAMES as CONSISTENCY_MODELS,
} from '../../src/checkers/elle/models.ts';
import { MODEL_NAMES, OPERATIONS, kindOfModel } from '../../src/checkers/models/models.ts';
import { PROPERTIES } from '../../src/checkers/properties/properties.ts';
import type { Workload } from '../../src/runner/clients/workload.ts';
import { WORKLOADS, loadWorkload } from '../../src/runner/setup/user-modules.ts';
import { buildExitTable } from './exit-table.ts';
import { buildFaultMatrix } from './fault-matrix.ts';

/** The pages in `docs/reference/` that have such tables. */
export const PAGES_WITH_TABLES = ['checkers.md', 'faults.md', 'runs.md', 'workloads.md'];

const TABLE = /<!-- table: (\S+) -->\n[\s\S]*?<!-- \/table -->/g;

/** Loads the built-in workloads, in the order in which they are registered. */
export async function builtInWorkloads(): Promise<Workload[]> {
  const loaded = await Promise.all(WORKLOADS.map((name) => loadWorkload(name)));
  return loaded.map(({ value }) => value);
}

/** Returns the page with its tables regenerated. */
export function withTables(page: string, workloads: readonly Workload[]): string {
  const tables: Record<string, readonly string[]> = {
    main: table(['Checker', 'Requirement'], MAIN_CHECKERS),
    models: table(['Model', 'Operations'], modelRows()),
    consistency: [listConsistencyModels()],
    exits: table(...buildExitTable()),
    faults: table(...buildFaultMatrix()),
    properties: table(['Checker', 'Requirement', 'Required input'], propertyRows()),
    workloads: table(
      ['Workload', 'Description', 'Operations', 'Checkers'],
      workloads.map(workloadRow),
    ),
  };
  return page.replace(TABLE, (_, name: string) => {
    const lines = tables[name];
    if (lines === undefined) throw new TypeError(`Unknown table "${name}".`);
    return [`<!-- table: ${name} -->`, '', ...lines, '', '<!-- /table -->'].join('\n');
  });
}

const MAIN_CHECKERS = [
  [
    '`linearizable`',
    'for each key, some order of the operations respects real time and explains every response',
  ],
  ['`linearizable-updates`', 'the same for the updates, while a read may return any earlier state'],
  ['`elle`', 'the transactions satisfy every model in `--expect`'],
  ['`assertions`', 'every assertion of a [test file](tests.md#assertions) held'],
  ['`suite`', 'no assertion or command of a [suite](../guides/suites.md) failed'],
  ['`divergent`', 'all replicas hold the same values at the end of the run'],
];

/** Lists each model with its aliases in parentheses. */
function listConsistencyModels(): string {
  const entries = [...Map.groupBy(CONSISTENCY_MODELS, canonicalName)].map(([model, names]) => {
    const aliases = names.filter((name) => name !== model);
    return aliases.length === 0 ? `\`${model}\`` : `\`${model}\` (\`${aliases.join('`, `')}\`)`;
  });
  return `${entries.toSorted().join(', ')}.`;
}

/** Models with the same operations share a row. */
function modelRows(): string[][] {
  const groups = Map.groupBy(MODEL_NAMES, (name) =>
    OPERATIONS[kindOfModel(name)].filter((f) => !f.startsWith('not')).join(', '),
  );
  return [...groups].map(([operations, names]) => [`\`${names.join('`, `')}\``, operations]);
}

function propertyRows(): string[][] {
  return PROPERTIES.map(({ name, demands, requires }, i) => [
    `\`${name}\``,
    demands,
    requires === PROPERTIES[i - 1]?.requires
      ? 'as above'
      : requires.replace(/^It requires (.*)\.$/, '$1'),
  ]);
}

function workloadRow({ name, about = '', needs, checks }: Workload): string[] {
  // The description ends with what the workload checks, which the last column and `checkers.md` state.
  const description = about.replace(/; checks .*|, checked as .*/, '');
  return [`\`${name}\``, description, needs.join(', '), checks.map(toHeaderName).join(', ')];
}

/** Returns the lines of a Markdown table. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  return [row(head), row(head.map(() => '---')), ...rows.map(row)];
}

function row(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}
