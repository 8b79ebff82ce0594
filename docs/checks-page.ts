/** The tables of `docs/reference/checkers.md` that the sources know, between `<!-- table: NAME -->` and `<!-- /table -->`. */
import { MODEL_NAMES as CONSISTENCY_MODELS } from '../src/checkers/elle/models.ts';
import { MODEL_NAMES, OPERATIONS, kindOfModel } from '../src/checkers/models/models.ts';
import { PROPERTIES } from '../src/checkers/properties/properties.ts';
import type { Workload } from '../src/harness/clients/workload.ts';
import { WORKLOADS, loadWorkload } from '../src/harness/plan/user-modules.ts';

const TABLE = /<!-- table: (\S+) -->\n[\s\S]*?<!-- \/table -->/g;

/** The workloads that come with the program, in the order of their list. */
export async function builtInWorkloads(): Promise<Workload[]> {
  const loaded = await Promise.all(WORKLOADS.map(loadWorkload));
  return loaded.map(({ value }) => value);
}

/** The page with its tables written anew. */
export function withTables(page: string, workloads: readonly Workload[]): string {
  const tables: Record<string, readonly string[]> = {
    usual: table(['name', 'what it demands'], USUAL),
    models: table(['model', 'its operations'], MODEL_NAMES.map(modelRow)),
    consistency: [`${CONSISTENCY_MODELS.map((name) => `\`${name}\``).join(', ')}.`],
    properties: table(
      ['name', 'what it demands', 'what it needs'],
      PROPERTIES.map(({ name, demands, wants }) => [`\`${name}\``, demands, wants]),
    ),
    workloads: table(
      ['name', 'what its clients do', 'operations', 'checks'],
      workloads.map(workloadRow),
    ),
  };
  return page.replace(TABLE, (_, name: string) => {
    const lines = tables[name];
    if (lines === undefined) throw new TypeError(`no table is called ${name}`);
    return [`<!-- table: ${name} -->`, '', ...lines, '', '<!-- /table -->'].join('\n');
  });
}

const USUAL = [
  [
    '`linearizable`',
    'some order of the operations of each key, true to real time, explains all answers',
  ],
  [
    '`elle`',
    'the transactions contradict none of the consistency models asked for (`--consistency-models`)',
  ],
  ['`divergent`', 'all replicas hold the same at the end'],
];

function modelRow(name: (typeof MODEL_NAMES)[number]): string[] {
  return [`\`${name}\``, OPERATIONS[kindOfModel(name)].filter((f) => f !== 'not').join(', ')];
}

function workloadRow({ name, about = '', needs, checks }: Workload): string[] {
  return [`\`${name}\``, about, needs.join(', '), checks.join(', ')];
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  return [row(head), row(head.map(() => '---')), ...rows.map(row)];
}

function row(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}
