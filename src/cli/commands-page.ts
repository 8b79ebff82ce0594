/** The reference of all commands, `docs/commands.md`, made from their own help. */
import HermesHelp from './help.ts';
import type { Command, Interfaces } from './oclif.ts';

/** A section for each command, in alphabetical order: its summary, and its help as it is printed at that width. */
export function commandsPage(config: Interfaces.Config, columns = 100): string {
  const help = new Page(config, {
    ...config.pjson.oclif.helpOptions,
    maxWidth: columns,
    stripAnsi: true,
  });
  const commands = config.commands
    .filter((command) => command.hidden !== true && command.aliases.includes(command.id) === false)
    .toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const sections = commands.map((command) => help.entry(command));
  const everywhere = GLOBAL.exec(sections[0] ?? '')?.[0] ?? '';
  return [
    '# Commands\n\nPrinted by `hermes help --markdown`; `npm run docs` writes it to this file.\n',
    `Every command takes these flags too:\n\n\`\`\`\n${everywhere.trim()}\n\`\`\`\n`,
    ...sections.map((section) => section.replace(GLOBAL, '')),
  ].join('\n');
}

/** The section of the help that all commands share. */
const GLOBAL = /\nGLOBAL FLAGS\n(?: .*\n)+/;

class Page extends HermesHelp {
  entry(command: Command.Loadable): string {
    const name = `hermes ${command.id.replaceAll(':', ' ')}`;
    const text = this.formatCommand({ ...command });
    return `## ${name}\n\n${this.render(command.summary ?? '')}\n\n\`\`\`\n${text.trimEnd()}\n\`\`\`\n`;
  }
}
