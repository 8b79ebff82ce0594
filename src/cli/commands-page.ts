/** Generates the command reference from the commands' own help. */
import HermesHelp from './help.ts';
import type { Command, Interfaces } from './oclif.ts';

/** Returns a section for each command in alphabetical order, with its help wrapped to `columns`. */
export function renderCommandReference(config: Interfaces.Config, columns = 100): string {
  const help = new Page(config, {
    ...config.pjson.oclif.helpOptions,
    maxWidth: columns,
    stripAnsi: true,
  });
  const sections = listCommands(config).map((command) => help.entry(command));
  const globalFlags = GLOBAL.exec(sections[0] ?? '')?.[0] ?? '';
  return [
    '# Commands\n\nThis page is the output of `hermes help --markdown`.\n',
    `Every command also accepts these flags:\n\n\`\`\`\n${globalFlags.trim()}\n\`\`\`\n`,
    ...sections.map((section) => section.replace(GLOBAL, '')),
  ].join('\n');
}

/** Returns the visible commands in alphabetical order, without their aliases. */
export function listCommands(config: Interfaces.Config): Command.Loadable[] {
  return config.commands
    .filter((command) => command.hidden !== true && command.aliases.includes(command.id) === false)
    .toSorted((a, b) => (a.id < b.id ? -1 : 1));
}

/** Matches the help section that all commands share. */
const GLOBAL = /\nGLOBAL FLAGS\n(?: .*\n)+/;

class Page extends HermesHelp {
  protected override showsAll = true;

  entry(command: Command.Loadable): string {
    const name = `hermes ${command.id.replaceAll(':', ' ')}`;
    const text = this.formatCommand({ ...command });
    return `## ${name}\n\n${this.render(command.summary ?? '')}\n\n\`\`\`\n${text.trimEnd()}\n\`\`\`\n`;
  }
}
