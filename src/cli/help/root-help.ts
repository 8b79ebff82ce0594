/** The text of `hermes --help` and `hermes --help-all`. */
import type { Interfaces } from '../oclif.ts';
import { OTHER_TOPICS, PARTS } from './flag-groups.ts';

/** A heading with preformatted lines or with a table of two columns. */
export type Section = readonly [heading: string, body: string | [string, string | undefined][]];

export const ROOT_EXAMPLES = [
  'hermes fuzz',
  'hermes cluster up',
  'hermes cluster partition n1 / n2 n3',
  'hermes cluster down',
  'hermes check histories/examples/read-while-invalid.jsonl',
  'hermes new test orders && hermes fuzz orders.hermes.ts',
] as const;

const MAIN_COMMANDS = ['cluster', 'fuzz', 'hunt', 'check'];

/** Any command or topic that is not in one of these groups is listed last. */
const COMMAND_GROUPS: Readonly<Record<string, readonly string[]>> = {
  'set up a test': ['doctor', 'targets', 'new', 'agent-image'],
  'inspect results': ['runs', 'report', 'serve', 'replay', 'shrink', 'diagram', 'merge', 'convert'],
  'built-in store': ['replica', 'repl', 'explore', 'bugs', 'page'],
};

/** Unless `showsAll` is set, only the main commands have a summary. */
export function listRootSections(config: Interfaces.Config, showsAll: boolean): Section[] {
  const summaries = listSummaries(config);
  const grouped = [...MAIN_COMMANDS, ...Object.values(COMMAND_GROUPS).flat()];
  const others = [...summaries.keys()].filter((id) => !id.includes(':') && !grouped.includes(id));
  const groups = Object.entries({ ...COMMAND_GROUPS, miscellaneous: others.toSorted() });
  const describe = (heading: string, ids: readonly string[]): Section => [
    heading.toUpperCase(),
    ids.map((id) => [id, summaries.get(id)]),
  ];
  const otherCommands: Section[] = showsAll
    ? groups.map(([heading, ids]) => describe(heading, ids))
    : [['OTHER COMMANDS', groups.map(([heading, ids]) => [heading, ids.join(', ')])]];
  return [
    ['EXAMPLES', ROOT_EXAMPLES.map((line) => `$ ${line}`).join('\n')],
    [
      'THE FIVE PARTS OF A TEST',
      PARTS.map(({ noun, definition, topic }) => [noun, `${definition} (hermes help ${topic})`]),
    ],
    describe('main commands', MAIN_COMMANDS),
    ...otherCommands,
    ['MORE HELP', MORE_HELP],
  ];
}

const MORE_HELP: Section[1] = [
  ['COMMAND -h', 'the main flags of a command; --help-all shows all'],
  ['help TOPIC', OTHER_TOPICS.join(', ')],
  ['help TERM', 'any name in the output, such as linearizable'],
];

function listSummaries(config: Interfaces.Config): Map<string, string | undefined> {
  const summaries = new Map(config.topics.map(({ name, description }) => [name, description]));
  for (const { id, summary, hidden, aliases } of config.commands)
    if (hidden || aliases.includes(id)) summaries.delete(id);
    else summaries.set(id, summary);
  return summaries;
}
