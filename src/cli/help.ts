/** The help of commands: oclif's, but with the examples first, since most readers look for a command to paste. */
import { fold } from '../base/fold.ts';
import { pasteable } from '../base/pasteable.ts';
import { type Command, CommandHelp, Help } from './oclif.ts';

class ExamplesFirst extends CommandHelp {
  protected override sections(): ReturnType<CommandHelp['sections']> {
    const sections = super.sections();
    const first = sections.filter(({ header }) => header === 'EXAMPLES');
    return [...first, ...sections.filter(({ header }) => header !== 'EXAMPLES')];
  }

  /** Lists the choices with commas and spaces, so that lines can be broken. */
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

  /** Leaves out the empty lines between examples of one line each. */
  protected override examples(
    examples: Command.Example[] | undefined | string,
  ): string | undefined {
    const body = super.examples(examples);
    const plain =
      Array.isArray(examples) && examples.every((e) => typeof e === 'string' && !e.includes('\n'));
    return plain ? body?.replaceAll('\n\n', '\n') : body;
  }

  /**
   * Corrects oclif's indentation: it trims that of the first flag, and counts two columns too few where descriptions
   * stand below the flags.
   */
  override renderList(...[rows, options]: Parameters<CommandHelp['renderList']>): string {
    const list = super.renderList(rows, options);
    const below = list.includes('\n\n');
    if (below) return super.renderList(rows, { ...options, indentation: options.indentation + 2 });
    return `${/^ */.exec(rows[0]?.[0] ?? '')?.[0] ?? ''}${list}`;
  }

  /** Leaves out the summary (or the first line that serves as one), which stands at the top already. */
  protected override description(): string | undefined {
    const { summary, description = '' } = this.command;
    const text = summary === undefined ? description.split('\n').slice(1).join('\n') : description;
    return text.trim() === '' ? undefined : this.wrap(text.trim());
  }
}

/** Commands to begin with, shown by `hermes` alone. */
export const START = ['hermes fuzz', 'hermes cluster up', 'hermes help linearizable'] as const;

export default class HermesHelp extends Help {
  protected override CommandHelpClass = ExamplesFirst;

  /** Wraps lines without breaking words. */
  protected override log(...lines: string[]): void {
    super.log(fold(pasteable(lines.join('\n')), process.stdout.columns));
  }

  override formatRoot(): string {
    const [summary = '', ...rest] = super.formatRoot().split('\n\n');
    const start = this.section('EXAMPLES', START.map((line) => `$ ${line}`).join('\n'));
    return [summary, start, ...rest.filter((part) => !part.includes('VERSION'))].join('\n\n');
  }
}
