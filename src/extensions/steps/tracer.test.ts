import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { StepText } from '../../checkers/steps/step-events.ts';
import { REAL_CLOCK } from './clock.ts';
import type { Step } from './relay/link.ts';
import { Simulation } from './simulation.case.ts';
import { Tracer } from './tracer.ts';

const KEY = 'fuzz-0ezj-1-1fe38a80-10';
const UUID = '3f2b8c1e-9a4d-4e7f-b6c5-0d1e2f3a4b5c';

function describeStep(text: string, shape = ''): StepText {
  const tracer = new Tracer({
    prefix: KEY.replace(/-10$/, ''),
    clock: REAL_CLOCK,
    isUndisturbed: () => true,
    isWorker: () => false,
    mayBeObserved: () => false,
  });
  const link = { route: { from: 'api', to: 'db' } };
  const step = { link, request: { text, shape }, replies: [{ text }], unanswered: 0 };
  return tracer.describe(step as unknown as Step);
}

test.each([
  [
    'LPUSH celery {"body": "W1tdLCB7InVzZXIiOiAiYWRhIn1d=="}',
    'LPUSH celery {"body": "<30 bytes>"}',
  ],
  [`SET job-${KEY}-${UUID} 1999500017`, `SET job-${KEY}-<36 bytes> 1999500017`],
  ['POST /v1/charges/ch_3Nq8xK2eZvKYlo2C1x9/refund', 'POST /v1/charges/ch_<19 bytes>/refund'],
])('shows the opaque value in %s by its length', (text, shown) => {
  expect(describeStep(text)).toMatchObject({ text: shown, reply: shown });
});

test('shows the names in a statement, however they are spelled, and keeps its shape', () => {
  const shape = 'SELECT "s3BucketRegionName" FROM "OAuthAccessGrants" WHERE id = ?';
  const text = shape.replace('?', '<36 bytes>');
  expect(describeStep(shape.replace('?', UUID), shape)).toMatchObject({ text, shape });
});

test.each([
  'SELECT "orderLineItems"."shippingAddressId", sha256(t0.x) FROM django_celery_beat_periodictask',
  "UPDATE t SET at = '2027-01-01T15:25:00.123456Z', n = 9007199254740993 -- ER_LOCK_WAIT_TIMEOUT",
  `GET /api/v2/organizations/${KEY}/subscriptions/1999500017?include=paymentMethods`,
])('shows %s in full', (text) => {
  expect(describeStep(text).text).toBe(text);
});

test('hides most of any random token', () => {
  const source = random(TEST_SEED);
  for (let i = 0; i < cases(1000); i++) {
    const bytes = Buffer.from(
      Array.from({ length: source.between(32, 99) }, () => source.below(256)),
    );
    const token = bytes.toString(source.pick(['base64', 'base64url', 'hex'] as const));
    const [, hidden] = /<(\d+) bytes>/.exec(describeStep(`GET ${token}`).text) ?? [];
    expect(Number(hidden), token).toBeGreaterThan(token.length / 2);
  }
});

/** Opens a worker's connection to a shared port. The lookup of its owner blocks for 10 ms. */
function connectShared(sim: Simulation) {
  const link = sim.createLink('api');
  sim.tracer.owners.add(link, () => {
    Object.assign(link.route, { from: 'worker' });
    sim.block(10);
  });
  return link;
}

/** Runs 100 jobs, each on its own connection. Returns the services in their traces. */
async function runJobs(sim: Simulation): Promise<string[]> {
  for (let key = 0; key < 100; key++) {
    const link = connectShared(sim);
    await sim.run(sim.send(link, `SET key-${key}`));
    sim.tracer.onClose(link);
  }
  return Array.from({ length: 100 }, (_, key) => sim.tracer.getTrace(key))
    .flat()
    .map(({ service }) => service);
}

test('the lookups of owners take a small share of the time, and no step gets a guessed owner', async () => {
  const sim = new Simulation();
  expect(new Set(await runJobs(sim))).toEqual(new Set(['worker']));
  expect(sim.nowMs()).toBeLessThan(1.2 * 100 * 4);
});

test('an experiment gets the owner of every connection', async () => {
  const sim = new Simulation();
  sim.tracer.attach(() => false);
  expect(await runJobs(sim)).toEqual(Array(100).fill('worker'));
});

test('the owner of a connection that stays open is looked up, even if it is idle', async () => {
  const sim = new Simulation();
  connectShared(sim);
  const link = connectShared(sim);
  expect(link.route.from).toBe('api');
  await sim.run(sim.sleep(200));
  expect(link.route.from).toBe('worker');
});

test.each([
  ['during its observation', 'PEEK key-1', 1, false, []],
  ['during an observation, without naming a key', 'PEEK all', 1, false, []],
  ['after its observation has timed out', 'PEEK key-1', 1, true, []],
  ['during the observation of another key', 'PEEK key-1', 2, false, ['PEEK', 'TAKE']],
])('a script that runs %s gets the right crashes', async (_, script, key, isLate, expected) => {
  const sim = new Simulation();
  const peek = () => sim.run(sim.sendAll('api', script).then(() => sim.sleep(300)));
  const fail = () => Promise.reject(new Error('timeout'));
  for (let turn = 0; turn < 4; turn++) {
    await sim.observations.track(key, isLate ? fail : peek).catch(peek);
    await sim.run(sim.sendAll('api', 'TAKE key-0'));
  }
  const kills = sim.tracer.shapes.listCandidates().filter(({ trigger }) => trigger.kind === 'kill');
  expect(kills.map(({ trigger }) => trigger.point.replace(/.* /, '')).toSorted()).toEqual(expected);
});

test('a worker whose writes name no key gets its crashes, although an observation is always in flight', async () => {
  const sim = new Simulation();
  void sim.observations.track(1, () => new Promise(() => {}));
  for (let turn = 0; turn < 4; turn++)
    await sim.run(sim.sendAll('worker', 'CLAIM 7', 'FINISH 7').then(() => sim.sleep(300)));
  const kills = sim.tracer.shapes.listCandidates().filter(({ trigger }) => trigger.kind === 'kill');
  expect(kills.map(({ trigger }) => trigger.point.replace(/.* /, ''))).toContain('FINISH');
});
