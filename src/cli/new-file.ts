/** Creates files from the templates in `examples/new/`. */
import { chmod, cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { didYouMean } from '../base/nearest.ts';
import { shellQuote } from '../base/shell-quote.ts';
import { UserError } from '../base/user-error.ts';
import { packageRoot } from '../runner/setup/build-info.ts';

export interface NewFile {
  readonly file: string;
  /** The example commands from the file's header comment. */
  readonly uses: readonly string[];
}

/** Creates a file from a template, unless it already exists. `name` is a path, with or without its extension. */
export async function writeNewFile(kind: string, name: string): Promise<NewFile> {
  const directory = join(await packageRoot(), 'examples/new');
  const templates = await readdir(directory);
  const kinds = templates.map((each) => each.replace(/\..*/, ''));
  const ofKind = templates.filter((_, i) => kinds[i] === kind);
  const source =
    ofKind.find((each) => each.endsWith('.sql') === name.endsWith('.sql')) ?? ofKind[0];
  if (source === undefined)
    throw new UserError(
      `hermes new has no template "${kind}".`,
      `${didYouMean(kind, kinds)}Available templates: ${[...new Set(kinds)].join(', ')}.`,
    );
  if (source === kind) return writeSuite(join(directory, source), name);
  const extension = source.slice(kind.length);
  const stem = name.replace(/\.[cm]?[jt]s$|\.(?:ya?ml|json|sql)$/, '');
  const path = extension === '.hermes.ts' ? stem.replace(/\.hermes$/, '') : stem;
  const file = path + extension;
  const template = await readFile(join(directory, source), 'utf8');
  const text = template
    .replaceAll(
      `./NAME${extension}`,
      shellQuote(file.startsWith('/') || file.startsWith('.') ? file : `./${file}`),
    )
    .replaceAll('NAME', basename(path))
    .replace("'../../src/api.ts'", "'hermes'");
  await mkdir(dirname(file), { recursive: true });
  try {
    await writeFile(file, text, { flag: 'wx' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    throw new UserError(`${file} already exists.`, `Choose another name: hermes new ${kind} mine`);
  }
  return { file, uses: listUses(text) };
}

/** A suite is a directory with a Compose file and its commands. */
async function writeSuite(source: string, path: string): Promise<NewFile> {
  if ((await mkdir(path, { recursive: true })) === undefined)
    throw new UserError(`${path} already exists.`, 'Choose another name: hermes new suite mine');
  await cp(source, path, { recursive: true });
  // A package manager may have dropped the modes.
  for (const name of await readdir(join(path, 'commands')))
    await chmod(join(path, 'commands', name), 0o755);
  const file = join(path, 'compose.yaml');
  const template = await readFile(file, 'utf8');
  const text = template.replaceAll('NAME/compose.yaml', () => shellQuote(file));
  await writeFile(file, text);
  return { file, uses: listUses(text) };
}

function listUses(text: string): string[] {
  return Array.from(text.matchAll(/^(?: \*|#|--) {2,}(hermes .+)$/gm), ([, line]) => line ?? '');
}
