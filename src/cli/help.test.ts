/** `-h` fits one screen for every command, and nothing that it omits is out of reach. */
import { globSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, test } from 'vitest';
import { sourceConfig } from '../../scripts/docs/write.ts';
import { fold } from '../base/fold.ts';
import { rewriteCommands, setInvocation } from '../base/invocation.ts';
import { listCommands, renderCommandReference } from './commands-page.ts';
import HermesHelp from './help.ts';
import { FLAG_GROUPS, PARTS } from './help/flag-groups.ts';
import type { Overview } from './help/short-help.ts';
import { expandHelpFlag } from './main.ts';

const SCREEN_LINES = 40;
const root = fileURLToPath(new URL('../..', import.meta.url));
const config = await sourceConfig();
const commands = listCommands(config).map((command) => ({
  name: command.id.replaceAll(':', ' '),
  flags: Object.values(command.flags).filter(({ hidden }) => hidden !== true),
  overview: (command['overview'] ?? {}) as Overview,
}));
const names = commands.map(({ name }) => name);
const reference = renderCommandReference(config);

afterEach(() => {
  setInvocation('hermes', []);
});

/** Returns what a terminal of this width shows for a command line. */
async function showHelp(line: string, columns = 80): Promise<string> {
  // oclif modifies the ids of the commands while it prints them.
  const ids = new Map(config.commands.map((command) => [command, command.id]));
  const printed: string[] = [];
  class CapturedHelp extends HermesHelp {
    protected override log(text: string): void {
      printed.push(fold(rewriteCommands(text), columns));
    }
  }
  const help = new CapturedHelp(config, {
    ...config.pjson.oclif.helpOptions,
    maxWidth: columns,
    stripAnsi: true,
  });
  await help.showHelp(expandHelpFlag(line.trim().split(' '), config));
  for (const [command, id] of ids) command.id = id;
  return printed.join('\n');
}

test.each(['', 'cluster', ...names])('hermes %s -h fits one screen', async (name) => {
  setInvocation('npx hermes', names);
  for (const columns of [80, 100]) {
    const text = await showHelp(`${name} -h`, columns);
    const lines = text.split('\n');
    expect(text).toContain(`npx hermes ${name}`);
    expect(lines.length, text).toBeLessThanOrEqual(SCREEN_LINES);
    expect(lines.filter((line) => line.length > columns)).toEqual([]);
    expect(await showHelp(`${name} --help`, columns)).toBe(text);
  }
});

describe.each(commands)('hermes $name', ({ name, flags, overview }) => {
  test('has every flag in --help-all and in the Markdown reference', async () => {
    const section = reference.split(`## hermes ${name}\n`)[1]?.split('\n## ')[0];
    const text = await showHelp(`${name} --help-all`);
    for (const flag of flags) {
      const label = new RegExp(`--(\\[no-\\])?${flag.name}[=\\s]`);
      expect(text).toMatch(label);
      if (flag.helpGroup !== 'GLOBAL') expect(section).toMatch(label);
    }
  });

  test('has the flags of its overview in -h', async () => {
    const text = await showHelp(`${name} -h`);
    for (const flag of overview.flags ?? [])
      expect(text).toMatch(new RegExp(`^  --${flag}[= ]`, 'm'));
    expect(text).toContain(`hermes ${name} --help-all`);
  });
});

test.each(['', 'fuzz', 'hunt', 'check', 'cluster up', 'maelstrom test'])(
  'the examples of hermes %s -h need nothing but a clone',
  async (name) => {
    const examples = /EXAMPLES\n(.*?)\n\n/s.exec(await showHelp(`${name} -h`, 200))?.[1] ?? '';
    expect(examples).toContain('$ hermes');
    expect(examples).not.toMatch(/--(target|compose|kubernetes|address|hosts)|docker/);
    // The files that `hermes new` creates are the only ones that need not exist.
    const paths = examples.replaceAll(/hermes new .*/g, '').match(/\S+\.[a-z]+\b|\.\/\S+/g) ?? [];
    expect(paths.filter((path) => globSync(path, { cwd: root }).length === 0)).toEqual([]);
  },
);

test.each(['-h', 'fuzz -h', 'hunt -h'])('hermes %s teaches the five parts', async (line) => {
  const text = await showHelp(line);
  for (const { noun, definition, topic } of PARTS)
    expect(text).toMatch(new RegExp(`${noun}:? +${definition} \\(hermes help ${topic}\\)`, 'i'));
  for (const { topic } of FLAG_GROUPS) expect(text).toContain(topic);
});

test('the root help names every command, and --help-all describes each', async () => {
  const short = await showHelp('-h');
  const all = await showHelp('--help-all');
  for (const name of names.filter((each) => !each.includes(' '))) {
    expect(short).toMatch(new RegExp(` ${name}\\b`));
    expect(all).toMatch(new RegExp(`^  ${name}  `, 'm'));
  }
});

test('help passes -h and --help-all on to a command, and otherwise describes itself', async () => {
  expect(await showHelp('help cluster up --help-all')).toBe(
    await showHelp('cluster up --help-all'),
  );
  expect(await showHelp('help faults -h')).toContain('--markdown');
});

test.each([
  ['fuzz --target postgres --arg -h', 'fuzz --target postgres --arg -h'],
  ['cluster up --arg -h -h', 'cluster up --arg -h --help'],
  ['fuzz --keep -h', 'fuzz --keep --help'],
  ['maelstrom test --bin x -- -h', 'maelstrom test --bin x -- -h'],
])('-h is not a request for help if it is a value: %s', (line, expanded) => {
  expect(expandHelpFlag(line.split(' '), config).join(' ')).toBe(expanded);
});
