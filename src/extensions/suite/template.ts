/** Selects the commands of one run from those that the services contain. The choices depend only on the seed. */
import { didYouMean } from '../../base/nearest.ts';
import type { Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import {
  COMMAND_KINDS,
  type CommandKind,
  parseCommandKind,
} from '../../checkers/suite/suite-events.ts';
import { TEMPLATES_DIRECTORY } from './suite-files.ts';
import type { TemplateFile } from './template-files.ts';

export interface Command {
  readonly template: string;
  readonly name: string;
  readonly kind: CommandKind;
  readonly service: string;
}

export interface Template {
  /** It is empty if the services contain no command. */
  readonly name: string;
  readonly commands: readonly Command[];
  readonly first: Command | undefined;
  /** One singleton, or else all parallel and serial drivers. */
  readonly drivers: readonly Command[];
  readonly anytime: readonly Command[];
  /** The endings, with the preferred one first. */
  readonly endings: readonly Command[];
}

export type ServiceFile = TemplateFile & { readonly service: string };

export function locateCommand({ template, name }: Pick<Command, 'template' | 'name'>): string {
  return `${TEMPLATES_DIRECTORY}/${template}/${name}`;
}

/** Throws a `UserError` if a command is not executable, because the suite would silently check less without it. */
export function listCommands(files: readonly ServiceFile[]): Command[] {
  const key = (file: ServiceFile): string => `${locateCommand(file)} ${file.service}`;
  return files
    .filter(({ template }) => !template.startsWith('helper_'))
    .toSorted((a, b) => (key(a) < key(b) ? -1 : 1))
    .flatMap(({ isExecutable, ...file }) => {
      const kind = parseCommandKind(file.name);
      if (kind === undefined) return [];
      if (isExecutable) return { ...file, kind };
      throw new UserError(
        `${locateCommand(file)} in ${file.service} is not executable.`,
        'Run chmod +x on it, or prefix its name with helper_ if it is not a command.',
      );
    });
}

/** Returns a sentence for each executable that may be a misspelled command. */
export function warnOfStrayFiles(files: readonly ServiceFile[]): string[] {
  const stray = files.filter(
    (file) =>
      file.isExecutable && !/\/helper_/.test(locateCommand(file)) && !parseCommandKind(file.name),
  );
  const prefixes = COMMAND_KINDS.map((kind) => `${kind}_`).join(', ');
  return [...new Set(stray.map(locateCommand))].map(
    (path) => `${path} is not run, because its name starts with none of ${prefixes}`,
  );
}

export function drawTemplate(
  all: readonly Command[],
  requested: string | undefined,
  random: Random,
): Template {
  const names = [...new Set(all.map(({ template }) => template))];
  if (requested !== undefined && !names.includes(requested))
    throw new UserError(
      `--template ${requested}: no service has commands in ${TEMPLATES_DIRECTORY}/${requested}.`,
      `${didYouMean(requested, names)}The templates are: ${names.join(', ') || 'none'}.`,
    );
  const name = requested ?? random.split('template').shuffle(names)[0] ?? '';
  const commands = all.filter(({ template }) => template === name);
  const select = (...kinds: CommandKind[]): Command[] =>
    random.split(kinds.join()).shuffle(commands.filter(({ kind }) => kinds.includes(kind)));
  const [driver] = select('parallel_driver', 'serial_driver', 'singleton_driver');
  return {
    name,
    commands,
    first: select('first')[0],
    drivers:
      driver?.kind === 'singleton_driver' ? [driver] : select('parallel_driver', 'serial_driver'),
    anytime: select('anytime'),
    endings: select('eventually', 'finally'),
  };
}
