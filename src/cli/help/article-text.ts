/** Formats the output of `hermes help TERM`. */
import type { Word } from '../../base/words.ts';
import { wrap } from '../../base/wrap.ts';
import type { Command, Interfaces } from '../oclif.ts';
import type { Article } from './articles.ts';
import { FullHelp } from './full-help.ts';

/** `flags` are those of `hermes fuzz` that belong to the article. */
export function formatArticle(
  { entry, label, tables }: Article,
  flags: readonly Command.Flag.Cached[],
  config: Interfaces.Config,
): string {
  const command = {
    ...config.findCommand('fuzz', { must: true }),
    flags: Object.fromEntries(flags.map((flag) => [flag.name, flag])),
  };
  const help = new FullHelp(command, config, {
    ...config.pjson.oclif.helpOptions,
    maxWidth: process.stdout.columns || 80,
    sections: ['flags'],
  });
  const blocks = [
    entry === undefined ? '' : formatEntry(entry).trimEnd(),
    label === undefined ? '' : formatLabel(label),
    ...tables.map(({ title, flag, rows }) =>
      help.section(`${title.toUpperCase()} (${flag})`, [...rows]),
    ),
    help.generate().replace('FLAGS', 'FLAGS (hermes fuzz)'),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

/** Formats the explanation of a label as a section of the help. */
export function formatLabel(explanation: string): string {
  const lines = wrap(explanation, getWidth() - 2).map((line) => `  ${line}`);
  return ['AS A LABEL IN A SUMMARY', ...lines].join('\n');
}

/** Formats a glossary entry to at most 78 columns. Its example is indented but not wrapped. */
export function formatEntry({ word, also, means, example }: Word): string {
  const heading = also === undefined ? word : `${word} (${also.join(', ')})`;
  const indented = example.split('\n').map((line) => `  ${line}`);
  return [heading, '', ...wrap(means, getWidth()), '', ...indented, ''].join('\n');
}

function getWidth(): number {
  return Math.min(78, process.stdout.columns || 78);
}
