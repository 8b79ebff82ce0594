/** Finds what the other files of a Jepsen or Maelstrom test directory say about its history. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { parseFormAt } from './formats/edn.ts';
import { parseRecord } from './formats/json-record.ts';
import { HISTORY_FILES } from './jepsen-store.ts';
import { readHead } from './text-blocks.ts';

export interface JepsenRun {
  /** The options in the log of the run. */
  readonly workload?: string | undefined;
  readonly consistencyModels?: readonly string[] | undefined;
  /** The further options that affect the verdict of the original tool, with their values. */
  readonly checkerOptions?: Readonly<Record<string, string>> | undefined;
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

/** The options of Jepsen's and Maelstrom's tests that change what is checked. */
const CHECKER_OPTIONS =
  'availability isolation anomalies linearizable? linearizable-keys? sequential-keys? wfr-keys? negative-balances?'.split(
    ' ',
  );
/** Jepsen prints the whole test, including its generator. */
const LOG_HEAD_BYTES = 1 << 20;

/** The test map has the options after their defaults were applied. The command line supplies those that it lacks. */
async function readOptions(log: string): Promise<JepsenRun> {
  // The history can be checked without its log, so an unreadable one is no error.
  const text = await readHead(log, LOG_HEAD_BYTES).catch(() => '');
  const head = stripVTControlCharacters(text.replaceAll(/^\{".*/gm, toPlainEntry));
  const [, command = ''] = /jepsen\.core\W+Command line:\s*\n(.*)/.exec(head) ?? [];
  const resolve = parseTestMap(head);
  const find = (...names: string[]): string | undefined =>
    names.map(resolve).find(Boolean) ?? findOption(command, names.map(toFlagPattern).join('|'));
  const models = find(
    'expected-consistency-model',
    'consistency-models',
    'consistency-model',
    'expected-consistency-models',
  );
  const checkerOptions = CHECKER_OPTIONS.flatMap((name) => {
    const value = find(name);
    // The expected model is derived from the isolation level.
    const isCovered = name === 'isolation' && models !== undefined;
    return value === undefined || value === 'false' || isCovered ? [] : [[name, value] as const];
  });
  return {
    workload: find('workload'),
    consistencyModels: models?.match(/[\w+-]+/g) ?? undefined,
    checkerOptions: Object.fromEntries(checkerOptions),
  };
}

/** With `--logging-json`, each entry of the log is a JSON object. */
function toPlainEntry(line: string): string {
  const { logger_name: logger, message } = parseRecord(line) ?? {};
  return typeof logger === 'string' && typeof message === 'string' ? `${logger} ${message}` : line;
}

/** Returns a function that looks up an option. Jepsen logs the test as EDN, and `hermes maelstrom test` as JSON. */
function parseTestMap(head: string): (name: string) => string | undefined {
  const [, text = ''] = /jepsen\.core\W+Running test:\s*(\{.*(?:\r?\n .*)*)/.exec(head) ?? [];
  const json = parseRecord(text);
  return (name) => {
    const camelCase = name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    const words = [json === undefined ? findEntry(text, name) : json[camelCase]].flat();
    return words.length > 0 && words.every(isWord) ? words.join(', ') : undefined;
  };
}

/** The map holds printed objects that are not EDN, so its entries are found by their indentation instead. */
function findEntry(map: string, name: string): unknown {
  const before = map.includes('\n') ? String.raw`^[{ ]` : '[{ ]';
  const key = new RegExp(String.raw`${before}:${RegExp.escape(name)}\s`, 'm').exec(map);
  return key === null ? undefined : parseFormAt(map, key.index + key[0].length)?.form;
}

/** Any other value is the printed form of an object, such as a function. */
function isWord(value: unknown): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value) && /^[\w.+-]+$/.test(String(value));
}

function toFlagPattern(name: string): string {
  return name === 'workload' ? '-w|--workload' : `--${RegExp.escape(name)}`;
}

/** Returns the value of an option without its quotes. If the option is repeated, the last value applies, as in Jepsen. */
function findOption(command: string, names: string): string | undefined {
  const pattern = new RegExp(`\\s(?:${names})[ =](?:"([^"]*)"|(\\S+))`, 'g');
  const [, quoted, word] = [...command.matchAll(pattern)].at(-1) ?? [];
  return quoted ?? word;
}
