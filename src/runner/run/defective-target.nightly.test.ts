/** Deliberately broken clients and servers get the right verdict, and a message that names the cause. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { withTrigger } from '../../nemesis/timing-access.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { SERVER_ARGS } from './fixtures/defective-target.case.ts';
import { fuzzRun } from '../fuzz-run.ts';
import { makePlan } from '../plan/make-plan.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import type { Plan } from '../plan/plan.ts';
import { prepareTest } from '../../extensions/extensions.ts';

const dir = testDirectory();
process.env['HERMES_STATE'] = join(dir, 'state');

const KILL: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'kill',
  shape: 'all',
  atNs: 500e6,
  forNs: 400e6,
  nodes: ['n1'],
  links: [],
  params: {},
};

/** A run with one of these defects waits for timeouts to expire, so they are shortened. */
const SHORT_TIMEOUTS = new Set([
  'throws',
  'cannot connect',
  'rejects writes',
  'is slow',
  'panics on restart',
  'never recovers',
  'has a divergent replica',
  'has a lagging replica',
  'reads stale values',
  'never writes',
]);

/** Runs a short test. */
async function run(
  defect: string,
  request: PlanRequest = {},
  changes: Partial<Plan> = {},
  more = '',
) {
  const system = join(dir, `${defect.replaceAll(' ', '-')}${more.length}.ts`);
  const source = JSON.stringify(
    new URL('fixtures/defective-target.case.ts', import.meta.url).pathname,
  );
  writeFileSync(
    system,
    `import { defectiveTarget } from ${source};\nexport default { ...defectiveTarget('${defect}'), ${more} };`,
  );
  const defaults = { workload: 'register', ops: 80, keys: 2, nemesis: ['none'] };
  const setup = await prepareTest({
    ...defaults,
    ...(request.address === undefined && { runtime: 'process' }),
    system,
    ...request,
  });
  const planned = makePlan(setup.request, 1, setup.context);
  const plan: Plan = {
    ...planned,
    clients: { ...planned.clients, timeoutMs: 10_000 },
    ...(SHORT_TIMEOUTS.has(defect) && {
      ...(planned.initialCheck && { initialCheck: { ...planned.initialCheck, timeoutMs: 200 } }),
      final: { rejoinMs: 1000, timeoutMs: 1000, writeMs: 500 },
    }),
    ...changes,
  };
  const { signal } = new AbortController();
  const options = {
    store: mkdtempSync(join(dir, 'store-')),
    keep: 'never',
    allowMissingFaults: false,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: signal,
    abort: signal,
    plan,
  } as const;
  return fuzzRun(setup, 1, options, {});
}

function filesIn(directory: string): string {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'))
    .join('\n');
}

const withKill = { faults: [KILL] };

describe('a run', () => {
  test('of a correct store is valid, ends with a write and compares the replicas', async () => {
    const { results, history } = await run('none', { nodes: 2 });
    expect(results).toMatchObject({ valid: true, finalWrite: { node: 'n1', failures: {} } });
    // The number of write-once keys depends on the run's duration.
    const keys = [...new Set(history.events.map(({ key }) => key as number))];
    expect(history.final?.map(({ key, node }) => `${key} on ${node}`).toSorted()).toEqual(
      keys.flatMap((key) => [`${key} on n1`, `${key} on n2`]).toSorted(),
    );
    // The initial check and the final write use keys far above those of the load, and are not recorded.
    expect(Math.max(...keys)).toBe(keys.length - 1);
  });

  test('reports the outage of kill:all', async () => {
    const { results } = await run('survives a kill', { rate: '50', ops: 100 }, withKill);
    expect(results.valid).toBe(true);
    const [{ gapMs, startMs }] = results.faults as [(typeof results.faults)[0]];
    expect(gapMs).toBeGreaterThan(0);
    expect((gapMs ?? 0) + (startMs ?? 0)).toBeGreaterThanOrEqual((KILL.atNs + KILL.forNs) / 1e6);
  });
});

describe('a defective client', () => {
  test.each([
    ['calls a misspelled function', /invoke\(\) threw ReferenceError: reqest is not defined/],
    ['fails late', /invoke\(\) threw TypeError: body.map is not a function/],
    ['is never ready', /ready\(\) threw ReferenceError: pnig is not defined/],
    ['fails to set up', /setup\(\) threw an error: no such schema/],
  ])('that %s ends the run with its stack', async (defect, message) => {
    const error = await run(defect).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(UserError);
    expect(error).toMatchObject({
      message: expect.stringMatching(message),
      hint: expect.stringMatching(/^at .*defective-target\.case\.ts:\d+/),
    });
  });

  test('that mishandles errors after a fault only makes operations indeterminate', async () => {
    const request = { rate: '50', ops: 100 };
    const { results } = await run('mishandles errors after a fault', request, withKill);
    expect(results.valid).toBe(true);
    expect(results.errors[0]?.error).toMatch(/^TypeError: Cannot read properties of undefined/);
  });

  test('that throws on every write gives unknown, and its password is stored nowhere', async () => {
    const { results, history, directory } = await run('throws');
    const error = 'cannot log in at postgres://app:***@db/shop';
    expect(results).toMatchObject({ valid: 'unknown', reason: 'no-response' });
    expect(results.why).toMatch(
      /^write never succeeded in \d+ attempts \(last error: cannot log in/,
    );
    expect(results.errors).toEqual([{ error, count: results.operations['write']?.info }]);
    expect(history.events.find(({ type }) => type === 'info')).toMatchObject({ error });
    expect(filesIn(directory.dir)).not.toContain('hunter22');
  });

  test('that cannot connect gives unknown with its error', async () => {
    const request = { skipInitialCheck: true };
    const clients = { count: 1, timeoutMs: 1, pacing: 'max' } as const;
    const { results } = await run('cannot connect', request, { timeLimitMs: 300, clients });
    expect(results).toMatchObject({ why: 'No client could connect: too many connections' });
  });

  test.each([
    ['returns its argument', 'append', /^append 101 .* expected 1 or no value, got 101\./],
    ['returns strings', 'register', /^read .* write 101: expected 101, got "101"\./],
    ['never writes', 'register', /^read .* write 101: expected 101, got null\./],
    [
      'hides mismatches',
      'mutex',
      /^cas \[101,103\] .* expected a thrown Definite\('mismatch'\), got success/,
    ],
  ])('that %s is named as the first suspect', async (defect, workload, why) => {
    const { results } = await run(defect, { workload });
    expect(results).toMatchObject({ valid: 'unknown', reason: 'initial-check', ops: 0 });
    expect(results.why).toMatch(why);
    expect(results.why).toContain('suspect the client first');
  });

  test('is blamed on the system once the initial check is skipped', async () => {
    const { results } = await run('never writes', { skipInitialCheck: true }, {}, ' ');
    expect(results.valid).toBe(false);
  });
});

describe('a defective server', () => {
  test('that reads stale values passes the initial check where the check allows them', async () => {
    const { results } = await run('reads stale values', { expect: ['monotonic-reads'] });
    expect(results.reason).not.toBe('initial-check');
    expect(results.ops).toBeGreaterThan(0);
  });

  test('that rejects every write gives unknown', async () => {
    const { results } = await run('rejects writes');
    expect(results).toMatchObject({ valid: 'unknown', reason: 'no-response' });
    expect(results.notes).toEqual(['the initial check got no response to write (read-only)']);
  });

  test('that is slow is given time for as long as it keeps responding', async () => {
    const { results } = await run('is slow', { keys: 16, concurrency: '10' });
    // The reads take 100 ms each, which adds up to more than the timeout.
    expect(results.finalReads).toBeGreaterThan(10);
    expect(results.valid).toBe(true);
  });

  test('that starts slowly is given that much longer to recover', async () => {
    const slow = `
      async ready(node, signal) {
        await new Promise((resolve) => setTimeout(resolve, 4000));
        await defectiveTarget('none').ready(node, signal);
      },
      async settled() {
        await new Promise((resolve) => setTimeout(resolve, 2000));
      }`;
    const final = { rejoinMs: 1000, timeoutMs: 10_000 };
    const { results } = await run('none', { nodes: 1 }, { final }, slow);
    expect(JSON.stringify(results)).not.toContain('has not recovered');
    expect(results.valid).toBe(true);
  });

  test('that panics on restart is invalid, with the panic', async () => {
    const clients = { count: 1, timeoutMs: 100, pacing: { opsPerSecond: 50 } };
    const request = { args: ['--password=letmein'] };
    const { results, directory } = await run('panics on restart', request, {
      ...withKill,
      clients,
    });
    expect(filesIn(directory.dir)).not.toContain('letmein');
    expect(results.anomalies).toMatchObject([
      {
        type: 'crash',
        why: expect.stringContaining('nodes/n1.log reports a panic: panic: corrupt WAL'),
      },
    ]);
  });

  test.each<[string, PlanRequest, string[]]>([
    ['logs a panic', {}, ['panic']],
    ['logs a panic', { panicPatterns: ['none'] }, []],
    ['logs an exception', {}, []],
    ['logs an exception', { panicPatterns: ['IOException'] }, ['panic']],
    ['has its own patterns', {}, ['panic']],
  ])('that %s, with %j, has the anomalies %j', async (defect, request, types) => {
    const { results } = await run(defect, request, {}, ' '.repeat(Object.keys(request).length));
    expect(results.anomalies.map(({ type }) => type)).toEqual(types);
    expect(results.valid).toBe(types.length === 0);
  });

  test('that never accepts a write again did not recover, and its log is shown', async () => {
    const faults = [
      withTrigger(
        { ...KILL, atNs: 0, forNs: 10e9 },
        { type: 'operation', name: 'write', timeoutNs: 10e9 },
      ),
    ];
    // The kill may precede the first read, and reads that never succeed would give another reason.
    const { results } = await run(
      'never recovers',
      { mix: 'write=1' },
      { faults, timeLimitMs: 1500 },
    );
    expect(results).toMatchObject({ valid: 'unknown', reason: 'not-recovered' });
    expect(results.why).toMatch(/did not recover: no node accepted a write .*\(n1: read-only\)/);
    expect(results.logs?.['n1']).toContain('entering read-only mode');
  });

  test('whose replica diverges is invalid', async () => {
    const { results } = await run('has a divergent replica', { nodes: 2 });
    expect(results.anomalies).toMatchObject([{ type: 'divergent', key: 0 }]);
  });

  test('whose replica never shows the final write is not blamed for differing', async () => {
    const { results } = await run('has a lagging replica', { nodes: 2 });
    expect(results).toMatchObject({ valid: 'unknown', reason: 'not-recovered' });
    expect(results.why).toMatch(/^n2 did not catch up/);
  });
});

test('a password in an argument reaches the server and no file of the run', async () => {
  const { results, plan, directory } = await run('has a password', {
    args: ['--password=opensesame'],
  });
  expect(results.valid).toBe(true);
  expect(plan.args).toEqual(['--password=***']);
  expect(readFileSync(join(directory.nodes, 'n1.log'), 'utf8')).toContain(
    'listening --password=***',
  );
  expect(filesIn(directory.dir)).not.toContain('opensesame');
});

describe('on a server that hermes did not start', () => {
  async function startServer(name: string) {
    const probe = createServer().listen(0, '127.0.0.1');
    await once(probe, 'listening');
    const { port } = probe.address() as AddressInfo;
    await once(probe.close(), 'close');
    const data = join(dir, name);
    mkdirSync(data);
    const server = spawn(process.execPath, [...SERVER_ARGS, '127.0.0.1', `${port}`, 'n1', data]);
    onTestFinished(() => void server.kill());
    return { address: `127.0.0.1:${port}`, data };
  }

  test('two runs do not disturb each other, and both remove their keys', async () => {
    const { address, data } = await startServer('shared');
    const runs = await Promise.all(['first', 'second'].map((name) => run(name, { address })));
    for (const { results } of runs) expect(results).toMatchObject({ valid: true, left: [] });
    expect(readdirSync(data)).toEqual(['started-n1']);
  });

  test('a failing teardown is reported, and a password in the address is stored nowhere', async () => {
    const { address } = await startServer('url');
    const hooks = `ready: async () => {}, peek: undefined,
      connect: (node) => defectiveTarget('none').connect({ ...node, host: '127.0.0.1' }),
      teardown: async ([node]) => { throw new Error('denied for ' + node.host); }`;
    const { results, directory } = await run(
      'url',
      { address: `app:s3cr3t@${address}` },
      {},
      hooks,
    );
    expect(results.valid).toBe(true);
    expect(results.left).toEqual([expect.stringContaining('denied for app:***@127.0.0.1')]);
    expect(filesIn(directory.dir)).not.toContain('s3cr3t');
  });

  test('store-wide operations need the flag', async () => {
    const { address } = await startServer('wide');
    const wide = (request: PlanRequest) =>
      run('wide', { address, ...request }, {}, "storeWide: ['write']");
    const { results } = await wide({});
    expect(Object.keys(results.operations)).toEqual(['read']);
    expect(results.notes.join()).toContain('write is left out');
    await expect(wide({ mix: 'write=1' })).rejects.toThrow('write affects all data');
    expect((await wide({ allowStoreWide: true })).results.operations).toHaveProperty('write');
  });
});
