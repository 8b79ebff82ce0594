/**
 * Checks a directory of histories with hermes and with other checkers, and prints each disagreement with its reason.
 * Exits with status 1 if a disagreement is unexplained.
 *
 *     npm run agree -- DIRECTORY [--java CLASSPATH] [--porcupine PROGRAM]
 *         [--consistency-models serializable,…] [--init V] [--limit 30]
 *
 * CLASSPATH (or HERMES_JAVA_PEERS) must contain Elle, Knossos and Clojure, as the standalone jar of elle-cli does.
 * PROGRAM (or HERMES_PORCUPINE) must accept `-keyed -init V -limit SECONDS FILE` and print one JSON line with a `valid`
 * field. An optional `manifest.json` in the directory lists initial values as `[{file, init}]`.
 */
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import type { Value } from '../../src/base/operation.ts';
import type { Verdict } from '../../src/checkers/verdict.ts';
import { asMeant } from '../../src/history/normalize/as-meant.ts';
import type { History } from '../../src/history/event.ts';
import { writtenHistory } from '../../src/history/formats/write-history.ts';
import { readHistory } from '../../src/history/read.ts';
import { initialValue } from '../../src/report/check-flags.ts';
import { UserError } from '../../src/base/user-error.ts';
import { checkArgument } from '../../src/checkers/analyze/check-argument.ts';
import { workingPorcupine } from '../porcupine.ts';
import { type Answer, type Peer, type Question, jvmPeer, porcupinePeer } from './peers.ts';
import { reasonOf } from './reasons.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    java: { type: 'string', default: process.env['HERMES_JAVA_PEERS'] ?? '' },
    porcupine: { type: 'string', default: process.env['HERMES_PORCUPINE'] ?? '' },
    'consistency-models': { type: 'string', default: 'strict-serializable' },
    init: { type: 'string' },
    limit: { type: 'string', default: '30' },
  },
});
const [folder] = positionals;
const limitS = Number(flags.limit);
const porcupine = workingPorcupine(flags.porcupine);
const peers: Peer[] = [
  ...(flags.java === '' ? [] : [jvmPeer(flags.java, limitS)]),
  ...(porcupine === '' ? [] : [porcupinePeer(porcupine, limitS)]),
];
if (folder === undefined || peers.length === 0) {
  console.error(
    'Usage: npm run agree -- DIRECTORY [--java CLASSPATH] [--porcupine PROGRAM]. At least one of --java (Elle and Knossos) and --porcupine is required.',
  );
  process.exit(254);
}

/** Matches the files in a run directory that are not histories. */
const NO_HISTORY = /^(plan|results|manifest|events|trace|diagram|steps)\.(jsonl?|txt)$/;
const files = readdirSync(folder, { recursive: true, withFileTypes: true })
  .filter((each) => each.isFile() && /\.(jsonl?|edn|csv|log|txt)(\.gz)?$/.test(each.name))
  .filter(({ name }) => !NO_HISTORY.test(name))
  .map(({ parentPath, name }) => join(parentPath, name))
  .toSorted();

/** Returns the initial value for each file listed in the directory's manifest. */
function listed(): Map<string, Value> {
  const path = join(folder as string, 'manifest.json');
  if (!existsSync(path)) return new Map();
  const entries = JSON.parse(readFileSync(path, 'utf8')) as { file: string; init?: Value }[];
  return new Map(entries.map(({ file, init }) => [join(folder as string, file), init ?? null]));
}

const WORDS: readonly (readonly [Question['object'], readonly string[]])[] = [
  ['register', ['read', 'write', 'cas']],
  ['mutex', ['acquire', 'release']],
];

/**
 * Returns the data type under which the other checkers can check the history, or undefined if none of them supports its
 * operations.
 */
function objectOf({ events }: History): Question['object'] | undefined {
  const words = new Set(events.map(({ f }) => f));
  if (words.size === 1 && words.has('txn')) {
    const writes = events.flatMap(({ value }) => value as Value[]).map((op) => (op as Value[])[0]);
    return writes.includes('append') ? 'list-append' : 'rw-register';
  }
  return WORDS.find(([, known]) => [...words].every((word) => known.includes(word)))?.[0];
}

const scratch = mkdtempSync(join(tmpdir(), 'hermes-agree-'));

/** Converts the history to the input format of the other checkers. */
async function questionOf(path: string, initial: Value): Promise<Question | undefined> {
  const { history: split, nilRead } = asMeant(await readHistory(path));
  const object = objectOf(split);
  if (object === undefined) return undefined;
  const file = join(scratch, 'history.edn');
  const told = nilRead === 'any' ? withoutNilReads(split) : split;
  writeFileSync(file, [...writtenHistory(told, 'edn')].join(''));
  const keyed = split.events.some(({ key }) => key !== undefined);
  const begins = initial ?? split.header.initial ?? null;
  return { file, object, keyed, initial: begins, models: flags['consistency-models'].split(',') };
}

/**
 * In Jepsen histories, a read of nil carries no information. Porcupine would treat nil as the observed value, so such
 * reads are marked as failed.
 */
function withoutNilReads(history: History): History {
  const events = history.events.map((event) =>
    event.f === 'read' && event.type === 'ok' && event.value === null
      ? { ...event, type: 'fail' as const }
      : event,
  );
  return { ...history, events };
}

const tally = new Map<string, { same: number; known: number; open: number; undecided: number }>();

function compare(path: string, own: Verdict, name: string, answer: Answer): void {
  const counts = tally.get(name) ?? { same: 0, known: 0, open: 0, undecided: 0 };
  tally.set(name, counts);
  if (own.valid === answer.valid) return void counts.same++;
  const reason = reasonOf(own, answer);
  counts[reason.kind]++;
  const said = (valid: Answer['valid']): string =>
    ({ true: 'valid', false: 'invalid' })[String(valid)] ?? String(valid);
  const evidence = own.valid === false ? own.anomalies[0]?.why : own.valid === true ? '' : own.why;
  console.log(
    `${relative(folder as string, path)}: hermes ${said(own.valid)}, ${name} ${said(answer.valid)}`,
  );
  if (evidence) console.log(`  hermes     ${evidence.replaceAll('\n', ' ')}`);
  if (answer.why !== '') console.log(`  ${name.padEnd(10)} ${answer.why}`);
  console.log(`  reason     ${reason.why}`);
}

const inits = listed();
const given = initialValue(flags.init);
let refused = 0;
let unasked = 0;

/** Checks one history with every checker. */
async function judge(path: string): Promise<void> {
  const initial = given ?? inits.get(path) ?? null;
  const question = await questionOf(path, initial);
  if (question === undefined) return void unasked++;
  const transactions = question.object === 'list-append' || question.object === 'rw-register';
  const request = {
    ...(initial !== null && { initial }),
    ...(transactions && { checkers: ['elle'], consistencyModels: question.models }),
  };
  const limits = { timeLimitS: 2 * limitS, memoryMb: totalmem() / 2 ** 22 };
  const options = { store: folder as string, model: undefined, request, limits };
  const { checked } = await checkArgument(path, options);
  for (const peer of peers) {
    const name = peer.name(question);
    if (name !== undefined) compare(path, checked.verdict, name, await peer.ask(question));
  }
}

try {
  for (const path of files)
    await judge(path).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error;
      refused++;
      console.log(`${relative(folder, path)}: not checked\n  hermes     ${error.message}`);
    });
} finally {
  for (const peer of peers) peer.close();
  rmSync(scratch, { recursive: true, force: true });
}
console.log(
  `\n${files.length} files; ${refused} rejected, ${unasked} not supported by any other checker`,
);
for (const [name, { same, known, undecided, open }] of tally)
  console.log(
    `${name.padEnd(10)} ${same} agree, ${known} differ for a known reason, ${undecided} undecided, ${open} unexplained`,
  );
if ([...tally.values()].some(({ open }) => open > 0)) process.exitCode = 1;
