import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class BugsCommand extends HermesCommand {
  static override summary = 'list the bugs that --bug can inject, and their symptoms';
  static override description =
    'Each injectable bug disables one rule of a protocol. The checkers must detect all of them.';
  static override examples = ['<%= config.bin %> bugs', '<%= config.bin %> bugs --json'];

  async run(): Promise<object> {
    await this.parse(BugsCommand);
    const { listBugs, formatBugs } = await import('../src/kv/bugs/bug-list.ts');
    const bugs = listBugs();
    for (const line of formatBugs(bugs)) this.log(line);
    return { bugs };
  }
}
