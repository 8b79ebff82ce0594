/**
 * oclif's command help, with the examples first because most readers look for a command to paste, and the global flags
 * last.
 */
import { fold } from '../base/fold.ts';
import { rewriteCommands } from '../base/invocation.ts';
import { type Command, CommandHelp, Help } from './oclif.ts';

class ExamplesFirst extends CommandHelp {
  protected override sections(): ReturnType<CommandHelp['sections']> {
    const sections = super.sections();
    const isExamples = ({ header }: { header: string }): boolean => header === 'EXAMPLES';
    return [...sections.filter(isExamples), ...sections.filter((section) => !isExamples(section))];
  }

  protected override groupFlags(flags: Command.Flag.Any[]): ReturnType<CommandHelp['groupFlags']> {
    const { mainFlags, flagGroups } = super.groupFlags(flags);
    const { GLOBAL, ...others } = flagGroups;
    return { mainFlags, flagGroups: { ...others, ...(GLOBAL && { GLOBAL }) } };
  }

  /** Separates choices with commas and spaces, so that the line can wrap. */
  protected override flags(flags: Command.Flag.Any[]): [string, string | undefined][] | undefined {
    return super
      .flags(flags)
      ?.map(([flag, text]) => [
        flag,
        text?.replace(
          /<options: (.*)>$/,
          (_, all: string) => `(one of: ${all.replaceAll('|', ', ')})`,
        ),
      ]);
  }

  /** Removes the blank lines between one-line examples. */
  protected override examples(
    examples: Command.Example[] | undefined | string,
  ): string | undefined {
    const body = super.examples(examples);
    const allOneLiners =
      Array.isArray(examples) && examples.every((e) => typeof e === 'string' && !e.includes('\n'));
    return allOneLiners ? body?.replaceAll('\n\n', '\n') : body;
  }

  /**
   * Corrects oclif's indentation of flag lists. oclif trims the indentation of the first flag, and indents by two
   * columns too few when descriptions go below the flags.
   */
  override renderList(...[rows, options]: Parameters<CommandHelp['renderList']>): string {
    const list = super.renderList(rows, options);
    const isStacked = list.includes('\n\n');
    if (isStacked)
      return super.renderList(rows, { ...options, indentation: options.indentation + 2 });
    return `${/^ */.exec(rows[0]?.[0] ?? '')?.[0] ?? ''}${list}`;
  }

  /** Returns the command's description without its summary, which the help already shows at the top. */
  protected override description(): string | undefined {
    const { summary, description = '' } = this.command;
    const text = summary === undefined ? description.split('\n').slice(1).join('\n') : description;
    return text.trim() === '' ? undefined : this.wrap(text.trim());
  }
}

/** The examples at the top of `hermes --help`. */
export const ROOT_EXAMPLES = [
  'hermes fuzz',
  'hermes hunt --target etcd --for 10m',
  'hermes cluster up',
  'hermes help linearizable',
] as const;

/** The sections of `hermes --help`. Any other command or topic is listed last. */
const COMMAND_GROUPS: Readonly<Record<string, readonly string[]>> = {
  'MAIN COMMANDS': ['cluster', 'fuzz', 'hunt', 'check'],
  'SET UP A TEST': ['doctor', 'targets', 'new', 'agent-image'],
  'INSPECT RESULTS': ['runs', 'report', 'serve', 'replay', 'shrink', 'diagram', 'merge', 'convert'],
  'BUILT-IN STORE': ['replica', 'repl', 'explore', 'bugs', 'page'],
};

export default class HermesHelp extends Help {
  protected override CommandHelpClass = ExamplesFirst;

  /** Wraps lines without breaking words. */
  protected override log(...lines: string[]): void {
    super.log(fold(rewriteCommands(lines.join('\n')), process.stdout.columns));
  }

  protected override async showRootHelp(): Promise<void> {
    const summaries = new Map<string, string | undefined>();
    for (const topic of this.config.topics) summaries.set(topic.name, topic.description);
    for (const { id, summary, hidden, aliases } of this.config.commands)
      if (hidden || aliases.includes(id)) summaries.delete(id);
      else summaries.set(id, summary);
    const grouped = Object.values(COMMAND_GROUPS).flat();
    const others = [...summaries.keys()].filter((id) => !id.includes(':') && !grouped.includes(id));
    const width = Math.max(...[...grouped, ...others].map((id) => id.length));
    const groups = Object.entries({ ...COMMAND_GROUPS, 'OTHER COMMANDS': others.toSorted() });
    const sections = groups.map(([heading, ids]) => {
      const rows = ids.map((id) => [id.padEnd(width), summaries.get(id)]);
      return this.section(heading, this.renderList(rows, { indentation: 2, spacer: '\n' }));
    });
    const examples = this.section('EXAMPLES', ROOT_EXAMPLES.map((line) => `$ ${line}`).join('\n'));
    const usage = this.section('USAGE', `$ ${this.config.bin} COMMAND [--help]`);
    const { description = '' } = this.config.pjson;
    this.log(`${[description, examples, usage, ...sections].join('\n\n')}\n`);
  }
}
