/** Finds what the other files of a Jepsen or Maelstrom test directory say about its history. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { HISTORY_FILES } from './jepsen-store.ts';
import { readHead } from './text-blocks.ts';

export interface JepsenRun {
  /** The options of the logged command line. */
  readonly workload?: string | undefined;
  readonly consistencyModels?: readonly string[] | undefined;
  /** The path of the `history.txt` beside a `history.edn`, which may have results that the latter omits. */
  readonly textForm?: string | undefined;
  /** The name of the `history.edn` beside a text form, which may mark the final reads. */
  readonly ednForm?: string | undefined;
}

/** Matches the names of files that are certainly no logs. Any other may be a copy of `jepsen.log`, or piped input. */
const STRUCTURED_FILE = /\.(?:jsonl?|edn|[ct]sv)(?:\.gz)?$/i;

/** Only a history that is named as in a test directory is related to the files beside it. */
export async function findJepsenRun(history: string): Promise<JepsenRun | undefined> {
  const name = basename(history);
  if (!HISTORY_FILES.includes(name))
    return STRUCTURED_FILE.test(name) ? undefined : readOptions(history);
  const findSibling = (stem: string): string | undefined =>
    [stem, `${stem}.gz`].map((each) => join(dirname(history), each)).find(existsSync);
  const log = findSibling('jepsen.log');
  const edn = findSibling('history.edn');
  return {
    ...(log !== undefined && (await readOptions(log))),
    ...(name.startsWith('history.edn')
      ? { textForm: findSibling('history.txt') }
      : { ednForm: edn && basename(edn) }),
  };
}

/** Jepsen logs its command line, whereas `hermes maelstrom test` logs its options as JSON. */
async function readOptions(log: string): Promise<JepsenRun> {
  // The history can be checked without its log, so an unreadable one is no error.
  const text = await readHead(log).catch(() => '');
  const head = stripVTControlCharacters(text);
  const [, command = ''] = /jepsen\.core\W+Command line:\s*\n(.*)/.exec(head) ?? [];
  const [, json = ''] = /jepsen\.core: Running test: (\{".*)/.exec(head) ?? [];
  const workload = findOption(command, '-w|--workload') ?? /"workload":"(.*?)"/.exec(json)?.[1];
  const models =
    findOption(command, '--(?:expected-)?consistency-models?') ??
    /"consistencyModels":\[(.*?)\]/.exec(json)?.[1];
  return { workload, consistencyModels: models?.match(/[\w+-]+/g) ?? undefined };
}

/** Returns the value of an option without its quotes. If the option is repeated, the last value applies, as in Jepsen. */
function findOption(command: string, names: string): string | undefined {
  const pattern = new RegExp(`\\s(?:${names})[ =](?:"([^"]*)"|(\\S+))`, 'g');
  const [, quoted, word] = [...command.matchAll(pattern)].at(-1) ?? [];
  return quoted ?? word;
}
