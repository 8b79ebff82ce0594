/** Makes new files from the templates in `examples/new/`, under the name that the user gives. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { didYouMean } from '../base/nearest.ts';
import { shellWord } from '../base/shell-word.ts';
import { UserError } from '../base/user-error.ts';
import { packageRoot } from '../harness/runner/build-info.ts';

/** The kinds of files that can be made: `workload`, `target`. */
export async function kindsOfFile(): Promise<string[]> {
  const names = await readdir(join(await packageRoot(), 'examples/new'));
  return names.map((name) => basename(name, '.ts'));
}

export interface NewFile {
  readonly file: string;
  /** Commands to paste that use it, from the head of the file. */
  readonly uses: readonly string[];
}

/** Writes the file, but never over an existing one. `name`: a path, with or without its extension. */
export async function writeNewFile(kind: string, name: string): Promise<NewFile> {
  const kinds = await kindsOfFile();
  if (!kinds.includes(kind))
    throw new UserError(
      `hermes new makes no "${kind}".`,
      `${didYouMean(kind, kinds)}It makes: ${kinds.join(', ')}.`,
    );
  const path = name.replace(/\.[cm]?[jt]s$/, '');
  const file = `${path}.ts`;
  const template = await readFile(join(await packageRoot(), `examples/new/${kind}.ts`), 'utf8');
  const text = template
    .replaceAll(
      './NAME.ts',
      shellWord(file.startsWith('/') || file.startsWith('.') ? file : `./${file}`),
    )
    .replaceAll('NAME', basename(path))
    .replace("'../api.ts'", "'hermes'");
  await mkdir(dirname(file), { recursive: true });
  try {
    await writeFile(file, text, { flag: 'wx' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    throw new UserError(
      `${file} is there already.`,
      `Choose another name: hermes new ${kind} mine`,
    );
  }
  const uses = Array.from(text.matchAll(/^ \* +(hermes .+)$/gm), ([, line]) => line ?? '');
  return { file, uses };
}
