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
import { normalizeHistory } from '../../src/checkers/analyze/import/normalize-history.ts';
import type { History } from '../../src/history/event.ts';
import { serializeHistory } from '../../src/history/formats/write-history.ts';
import { readHistory } from '../../src/history/read.ts';
import { initialValue } from '../../src/report/check-flags.ts';
import { UserError } from '../../src/base/user-error.ts';
import { checkArgument } from '../../src/checkers/analyze/check-argument.ts';
import { verifyPorcupine } from '../porcupine.ts';
import { type PeerResult, type Peer, type PeerRequest, jvmPeer, porcupinePeer } from './peers.ts';
import { explainDisagreement } from './reasons.ts';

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
const [directory] = positionals;
const limitS = Number(flags.limit);
const porcupine = verifyPorcupine(flags.porcupine);
const peers: Peer[] = [
  ...(flags.java === '' ? [] : [jvmPeer(flags.java, limitS)]),
  ...(porcupine === '' ? [] : [porcupinePeer(porcupine, limitS)]),
];
if (directory === undefined || peers.length === 0) {
  console.error(
    'Usage: npm run agree -- DIRECTORY [--java CLASSPATH] [--porcupine PROGRAM]. At least one of --java (Elle and Knossos) and --porcupine is required.',
  );
  process.exit(254);
}

/** Matches the files in a run directory that are not histories. */
const NON_HISTORY_FILE = /^(plan|results|manifest|events|trace|diagram|steps)\.(jsonl?|txt)$/;
const files = readdirSync(directory, { recursive: true, withFileTypes: true })
  .filter((each) => each.isFile() && /\.(jsonl?|edn|csv|log|txt)(\.gz)?$/.test(each.name))
  .filter(({ name }) => !NON_HISTORY_FILE.test(name))
  .map(({ parentPath, name }) => join(parentPath, name))
  .toSorted();

/** Returns the initial value for each file listed in the directory's manifest. */
function readManifest(): Map<string, Value> {
  const path = join(directory as string, 'manifest.json');
  if (!existsSync(path)) return new Map();
  const entries = JSON.parse(readFileSync(path, 'utf8')) as { file: string; init?: Value }[];
  return new Map(entries.map(({ file, init }) => [join(directory as string, file), init ?? null]));
}

const OPERATIONS_BY_TYPE: readonly (readonly [PeerRequest['object'], readonly string[]])[] = [
  ['register', ['read', 'write', 'cas']],
  ['mutex', ['acquire', 'release']],
];

/**
 * Returns the data type under which the other checkers can check the history, or undefined if none of them supports its
 * operations.
 */
function inferDataType({ events }: History): PeerRequest['object'] | undefined {
  const words = new Set(events.map(({ f }) => f));
  if (words.size === 1 && words.has('txn')) {
    const writes = events.flatMap(({ value }) => value as Value[]).map((op) => (op as Value[])[0]);
    return writes.includes('append') ? 'list-append' : 'rw-register';
  }
  return OPERATIONS_BY_TYPE.find(([, known]) =>
    [...words].every((word) => known.includes(word)),
  )?.[0];
}

const scratch = mkdtempSync(join(tmpdir(), 'hermes-agree-'));

/** Converts the history to the input format of the other checkers. */
async function buildRequest(path: string, initial: Value): Promise<PeerRequest | undefined> {
  const read = await readHistory(path);
  const { history, nilRead } = read.hasHeader ? read : normalizeHistory(read);
  const object = inferDataType(history);
  if (object === undefined) return undefined;
  const file = join(scratch, 'history.edn');
  const converted = nilRead === 'any' ? withoutNilReads(history) : history;
  writeFileSync(file, [...serializeHistory(converted, 'edn')].join(''));
  const keyed = history.events.some(({ key }) => key !== undefined);
  const initialState = initial ?? history.header.initial ?? null;
  return {
    file,
    object,
    keyed,
    initial: initialState,
    models: flags['consistency-models'].split(','),
  };
}

/**
 * Marks the reads of nil as failed. In Jepsen histories such a read carries no information, but Porcupine would treat
 * nil as the observed value.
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

function compare(path: string, verdict: Verdict, name: string, result: PeerResult): void {
  const counts = tally.get(name) ?? { same: 0, known: 0, open: 0, undecided: 0 };
  tally.set(name, counts);
  if (verdict.valid === result.valid) {
    counts.same++;
    return;
  }
  const reason = explainDisagreement(verdict, result);
  counts[reason.kind]++;
  const label = (valid: PeerResult['valid']): string =>
    ({ true: 'valid', false: 'invalid' })[String(valid)] ?? String(valid);
  const evidence =
    verdict.valid === false ? verdict.anomalies[0]?.why : verdict.valid === true ? '' : verdict.why;
  console.log(
    `${relative(directory as string, path)}: hermes ${label(verdict.valid)}, ${name} ${label(result.valid)}`,
  );
  if (evidence) console.log(`  hermes     ${evidence.replaceAll('\n', ' ')}`);
  if (result.why !== '') console.log(`  ${name.padEnd(10)} ${result.why}`);
  console.log(`  reason     ${reason.why}`);
}

const inits = readManifest();
const initialFlag = initialValue(flags.init);
let rejected = 0;
let unsupported = 0;

/** Checks one history with every checker. */
async function checkWithAll(path: string): Promise<void> {
  const initial = initialFlag ?? inits.get(path) ?? null;
  const peerRequest = await buildRequest(path, initial);
  if (peerRequest === undefined) {
    unsupported++;
    return;
  }
  const transactions = peerRequest.object === 'list-append' || peerRequest.object === 'rw-register';
  const request = {
    ...(initial !== null && { initial }),
    ...(transactions && { checkers: ['elle'], consistencyModels: peerRequest.models }),
  };
  const limits = { timeLimitS: 2 * limitS, memoryMb: totalmem() / 2 ** 22 };
  const options = { store: directory as string, model: undefined, request, limits };
  const { checked } = await checkArgument(path, options);
  for (const peer of peers) {
    const name = peer.name(peerRequest);
    if (name !== undefined) compare(path, checked.verdict, name, await peer.check(peerRequest));
  }
}

try {
  for (const path of files)
    await checkWithAll(path).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error;
      rejected++;
      console.log(`${relative(directory, path)}: not checked\n  hermes     ${error.message}`);
    });
} finally {
  for (const peer of peers) peer.close();
  rmSync(scratch, { recursive: true, force: true });
}
console.log(
  `\n${files.length} files; ${rejected} rejected, ${unsupported} not supported by any other checker`,
);
for (const [name, { same, known, undecided, open }] of tally)
  console.log(
    `${name.padEnd(10)} ${same} agree, ${known} differ for a known reason, ${undecided} undecided, ${open} unexplained`,
  );
if ([...tally.values()].some(({ open }) => open > 0)) process.exitCode = 1;
