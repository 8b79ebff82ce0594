/** Lists the files of the test templates in a container. They are read as an archive, because its image may have no shell. */
import type { ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import type { EntryData } from 'tar';
import { observeChild } from '../../cluster/observe-child.ts';
import { TEMPLATES_DIRECTORY } from './suite-files.ts';

export interface TemplateFile {
  readonly template: string;
  readonly name: string;
  readonly isExecutable: boolean;
}

export async function listTemplateFiles(
  spawn: (args: readonly string[]) => ChildProcess,
  container: string,
): Promise<TemplateFile[]> {
  const { Parser } = await import('tar');
  const parser = new Parser();
  const files: TemplateFile[] = [];
  const client = spawn(['cp', '--follow-link', `${container}:${TEMPLATES_DIRECTORY}`, '-']);
  const { ended, output } = observeChild(client);
  for await (const chunk of client.stdout as Readable) {
    parser.push(chunk as Buffer);
    for (let event = parser.next(); event !== undefined; event = parser.next())
      if (event.type === 'entry') files.push(...toTemplateFile(event.entry));
  }
  if ((await ended) === 'exit 0' || /could not find|no such container:path/i.test(output()))
    return files;
  throw new Error(`cannot list the commands in ${container}: ${output().trim()}`);
}

/** Only the files directly in a template count. The path of a directory ends with a slash. */
function toTemplateFile({ path, mode = 0 }: EntryData): TemplateFile[] {
  const [, template, name] = /^[^/]+\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
  if (template === undefined || name === undefined) return [];
  return [{ template, name, isExecutable: (mode & 0o111) !== 0 }];
}
