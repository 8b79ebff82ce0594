/** Implements `hermes help`. */
import { fold } from '../base/fold.ts';
import { rewriteCommands } from '../base/invocation.ts';
import { explainLabel } from '../base/labels.ts';
import { UserError } from '../base/user-error.ts';
import { WORDS } from '../base/words.ts';
import { didYouMean } from '../base/nearest.ts';
import { formatArticle, formatLabel } from './help/article-text.ts';
import { type Article, findArticle, listTerms } from './help/articles.ts';
import { FLAG_GROUPS } from './help/flag-groups.ts';
import { listNameTables } from './help/name-tables.ts';
import { type Command, type Interfaces, loadHelpClass } from './oclif.ts';

/**
 * Explains a term, command or topic, and prints the result unless `quiet` is set. A command takes precedence over a
 * term of the same name, but a label of that name is explained too. Throws a `UserError` with a suggestion if there is neither.
 */
export async function explain(
  typed: readonly string[],
  config: Interfaces.Config,
  quiet: boolean,
): Promise<object> {
  const id = typed.join(':');
  const phrase = typed.join(' ');
  if (
    typed.length === 0 ||
    config.findCommand(id) !== undefined ||
    config.findTopic(id) !== undefined
  ) {
    const label = explainLabel(phrase);
    if (!quiet) await showHelp([...typed], config);
    if (!quiet && label !== undefined) process.stdout.write(`${formatLabel(label)}\n`);
    return { command: phrase, label };
  }
  const tables = await listNameTables();
  const article = findArticle(phrase, tables);
  if (article === undefined) throw unknownTermError(phrase, listTerms(tables), config);
  const flags = listFlags(article, config);
  if (!quiet) {
    const text = formatArticle(article, flags, config);
    process.stdout.write(fold(rewriteCommands(text), process.stdout.columns));
  }
  return {
    word: article.entry?.word ?? phrase,
    means: article.entry?.means,
    example: article.entry?.example,
    label: article.label,
    tables: article.tables,
    flags: flags.map(({ name, description }) => ({ name, description })),
  };
}

/** Returns the flags of `hermes fuzz` that belong to the article. */
function listFlags({ flagGroup }: Article, config: Interfaces.Config): Command.Flag.Cached[] {
  if (flagGroup === undefined) return [];
  const { flags } = config.findCommand('fuzz', { must: true });
  return Object.values(flags).filter(({ helpGroup }) => helpGroup === flagGroup.heading);
}

async function showHelp(typed: string[], config: Interfaces.Config): Promise<void> {
  const Help = await loadHelpClass(config);
  await new Help(config, config.pjson.oclif.helpOptions).showHelp(typed);
}

function unknownTermError(
  phrase: string,
  terms: readonly string[],
  config: Interfaces.Config,
): UserError {
  const commands = config.commandIDs.map((id) => id.replaceAll(':', ' '));
  const suggestion = didYouMean(
    phrase,
    [...terms, ...commands],
    (word) => `${config.bin} help ${word}`,
  );
  const topics = `Topics: ${FLAG_GROUPS.map(({ topic }) => topic).join(', ')}.`;
  const words = `Known terms: ${WORDS.map(({ word }) => word).join(', ')}.`;
  return new UserError(
    `"${phrase}" is neither a known term nor a command.`,
    `${suggestion}${topics}\n${words}`,
  );
}
