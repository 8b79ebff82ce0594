/**
 * The text of `--help-all`. It is oclif's command help, with the examples first because most readers look for a command
 * to paste, and the global flags last.
 */
import { type Command, CommandHelp } from '../oclif.ts';

export class FullHelp extends CommandHelp {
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
