/** The text of `-h` and `--help`, which fits one screen. */
import { rewriteCommands } from '../../base/invocation.ts';
import type { Command } from '../oclif.ts';
import { FLAG_GROUPS, OTHER_TOPICS, PARTS, type Part } from './flag-groups.ts';
import { FullHelp } from './full-help.ts';

/** The selection of a command's help that `--help` shows. */
export interface Overview {
  /** The number of leading examples to show. They should work in a fresh clone. By default, all are shown. */
  readonly examples?: number;
  /** The flags that most runs need. If they are set, the text of each flag and of the command is abridged too. */
  readonly flags?: readonly string[];
}

type Flag = Command.Flag.Cached;

/** Returns the command with only the examples, flags and text that its overview selects. */
export function abridge(command: Command.Loadable): Command.Loadable {
  const { examples, flags: selected } = (command['overview'] ?? {}) as Overview;
  const own = Object.values(command.flags).filter(({ helpGroup }) => helpGroup !== 'GLOBAL');
  const flags =
    selected === undefined
      ? own
      : own.filter(({ name }) => selected.includes(name)).map(abridgeFlag);
  const { description = '' } = command;
  return {
    ...command,
    aliases: [],
    examples: command.examples?.slice(0, examples) ?? [],
    flags: Object.fromEntries(flags.map((flag) => [flag.name, flag])),
    description: selected === undefined ? description : firstSentence(description),
  };
}

/** Keeps the first clause of the text, and drops the one-letter form, whose column would narrow every line. */
function abridgeFlag({ summary, description = '', char: _, ...flag }: Flag): Flag {
  const afterFirstClause = /; (?![^(]*\)).*/s;
  return { ...flag, description: (summary ?? description).replace(afterFirstClause, '') };
}

export function firstSentence(text: string): string {
  return text.replace(/(?<=\.) (?=[A-Z]).*/s, '');
}

/** Formats an abridged command. The flags of one that runs tests are listed under the five parts of a test. */
export class ShortHelp extends FullHelp {
  readonly #flags = Object.values(this.command.flags).filter(({ hidden }) => hidden !== true);
  readonly #runsTests = PARTS.every((part) => this.#flags.some((flag) => findPart(flag) === part));

  protected override sections(): ReturnType<FullHelp['sections']> {
    // The five parts take the place of the description.
    const omitted = this.#runsTests ? ['FLAGS', 'DESCRIPTION'] : [];
    return super.sections().filter(({ header }) => !omitted.includes(header));
  }

  protected override groupFlags(flags: Command.Flag.Any[]): ReturnType<FullHelp['groupFlags']> {
    return { mainFlags: flags, flagGroups: {} };
  }

  /** A launcher such as `npx` lengthens the commands in the text, so it is added before the lines are wrapped. */
  override wrap(body: string, spacing?: number): string {
    return super.wrap(rewriteCommands(body), spacing);
  }

  override generate(): string {
    const parts = this.#runsTests ? [this.#formatParts()] : [];
    return [super.generate(), ...parts, this.#formatMore()].join('\n\n');
  }

  #formatParts(): string {
    const width = Math.max(...(this.flags(this.#flags) ?? []).map(([label]) => label.length));
    const sections = [...PARTS, undefined].map((part) => {
      const rows = this.flags(this.#flags.filter((flag) => findPart(flag) === part)) ?? [];
      const padded = rows.map(([label, text]): [string, string | undefined] => [
        label.padEnd(width),
        text,
      ]);
      return this.section(formatHeading(part), padded);
    });
    return sections.join('\n');
  }

  #formatMore(): string {
    const { bin } = this.config;
    const all = `--json and all other flags: ${bin} ${this.command.id} --help-all`;
    const topics = `By topic: ${bin} help ${OTHER_TOPICS.join(', ')}`;
    return this.#runsTests ? `${all}\n${topics}` : all;
  }
}

function findPart({ helpGroup }: Flag): Part | undefined {
  return FLAG_GROUPS.find(({ heading }) => heading === helpGroup)?.part;
}

function formatHeading(part: Part | undefined): string {
  if (part === undefined) return 'OTHER FLAGS';
  return `${part.noun.toUpperCase()}: ${part.definition} (hermes help ${part.topic})`;
}
