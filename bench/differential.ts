/**
 * Differential test of the specialized and general algorithms against brute force on small random histories. It covers
 * zones, chains, the queue and set rules, the frontier search (columnar and model-based), the WGL search and the online
 * checkers. It stops at the first disagreement and prints the history.
 *
 *     node bench/differential.ts [histories]     default 1,000,000
 */
import type { Value } from '../src/base/operation.ts';
import { random } from '../src/base/random.ts';
import type { HistoryEvent } from '../src/history/event.ts';
import type { Call } from '../src/checkers/calls.ts';
import { callsByKey } from '../src/checkers/pair-calls.ts';
import { bruteForce } from '../src/checkers/linearizability/brute-force.ts';
import { type Algorithm, checkKey } from '../src/checkers/linearizability/check-key.ts';
import { checkFrontier } from '../src/checkers/linearizability/frontier/check-frontier.ts';
import { modelTask } from '../src/checkers/linearizability/frontier/model-task.ts';
import { OnlineChecker } from '../src/checkers/online/online-checker.ts';
import { verifyLinearization } from '../src/checkers/linearizability/verify.ts';
import { type ObjectKind, builtInModel } from '../src/checkers/models/models.ts';
import {
  type Family,
  counterFamily,
  listFamily,
  mixedFamily,
  multiRegisterFamily,
  mutexFamily,
  queueFamily,
  randomEvents,
  registerFamily,
  setFamily,
  stackFamily,
  textFamily,
} from '../src/checkers/random-history.case.ts';

const FAMILIES: readonly (readonly [ObjectKind, Family])[] = [
  ['register', registerFamily(0)],
  ['register', registerFamily(2)],
  ['register', registerFamily(4, 2)],
  ['register', mixedFamily(null)],
  ['register', counterFamily(1, 0)],
  ['register', counterFamily(-2, 7)],
  ['register', counterFamily(1, 0, 0)],
  ['register', counterFamily(1, 3, 4)],
  ['list', listFamily(10)],
  ['list', listFamily(5)],
  ['queue', queueFamily(true, 0)],
  ['queue', queueFamily(true, 2)],
  ['queue', queueFamily(true, 0, true)],
  ['bag', queueFamily(false, 0)],
  ['bag', queueFamily(false, 0, true)],
  ['bag', queueFamily(false, 2, true)],
  ['stack', stackFamily(0)],
  ['stack', stackFamily(2, true)],
  ['set', setFamily(false)],
  ['set', setFamily(true)],
  ['set', setFamily(true, false)],
  ['mutex', mutexFamily()],
  ['text', textFamily()],
  ['multi-register', multiRegisterFamily()],
  ['multi-register', multiRegisterFamily(true)],
];

/** The model name that a history header uses for each kind of object. */
const NAMES: Readonly<Record<ObjectKind, string>> = {
  register: 'register',
  list: 'append-list',
  queue: 'queue',
  bag: 'unordered-queue',
  stack: 'stack',
  set: 'set',
  mutex: 'mutex',
  reentrant: 'reentrant-mutex',
  versioned: 'versioned-register',
  revised: 'revision-register',
  text: 'append-kv',
  'multi-register': 'multi-register',
};

const ALGORITHMS: readonly Algorithm[] = ['auto', 'frontier', 'wgl'];

/** Describes the first disagreement between the algorithms on this history, if any. */
function findDisagreement(
  kind: ObjectKind,
  calls: readonly Call[],
  initial: Value,
): string | undefined {
  const plainModel = builtInModel(kind, [], initial);
  const model = builtInModel(kind, calls, initial);
  const expected = bruteForce(calls, model);
  if (kind !== 'register' && bruteForce(calls, plainModel) !== expected)
    return 'the model with lookahead disagrees with the plain model';
  for (const algorithm of ALGORITHMS) {
    const { result, by } = checkKey({ calls, kind, initial, model, algorithm, limits: {} });
    if (result.type !== 'valid' && result.type !== 'invalid') return `${algorithm}: ${result.type}`;
    if ((result.type === 'valid') !== expected)
      return `${algorithm} (${by}) returned ${result.type}`;
    const problem = result.type === 'valid' && verifyLinearization(calls, result.order, model);
    if (problem) return `${algorithm} (${by}): ${problem}`;
  }
  const { result } = checkFrontier(modelTask(calls, model), {});
  return (result.type === 'valid') === expected
    ? undefined
    : `model-based frontier search returned ${result.type}`;
}

/** Describes the error that the online checker made on this history, if any. */
function findOnlineError(
  kind: ObjectKind,
  events: readonly HistoryEvent[],
  initial: Value,
  expected: boolean,
): string | undefined {
  const online = new OnlineChecker({ hermes: 1, model: NAMES[kind], initial });
  // A second between events lets the checker examine every prefix.
  for (const event of events) online.take({ ...event, time: 1e9 * event.index });
  online.finish();
  const violation = online.violation;
  if (violation !== undefined)
    return expected
      ? `the online checker reported a violation at event ${violation.invoke.index}`
      : undefined;
  if (online.progress.left > 0) return undefined;
  // The online search over-approximates an object that has many indeterminate operations, so it may miss a violation.
  if (expected) passedOnline++;
  else missed++;
  return undefined;
}

const total = Number(process.argv[2] ?? 1_000_000);
const label = `differential/${process.argv[3] ?? 'fixed'}`;
let valid = 0;
let invalid = 0;
let passedOnline = 0;
let missed = 0;
for (let i = 0; i < total; i++) {
  const [kind, family] = FAMILIES[i % FAMILIES.length] as (typeof FAMILIES)[number];
  const events = randomEvents(random(`${label}/${i}`), family);
  const { calls } = callsByKey(events)[0] ?? { calls: [] };
  const expected = bruteForce(calls, builtInModel(kind, calls, family.initial));
  const problem =
    findDisagreement(kind, calls, family.initial) ??
    findOnlineError(kind, events, family.initial, expected);
  if (problem !== undefined) {
    console.error(`${family.name}, history ${i}: ${problem}`);
    for (const event of events) console.error(JSON.stringify(event));
    process.exit(1);
  }
  if (expected) valid++;
  else invalid++;
  if ((i + 1) % 100_000 === 0) console.log(`${i + 1} histories`);
}
console.log(
  `${total} histories (${valid} linearizable, ${invalid} not; ${passedOnline} passed online, ${missed} violations found only offline): no disagreement`,
);
