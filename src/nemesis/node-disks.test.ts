import { expect, test } from 'vitest';
import { FaultEngine } from './engine.ts';
import type { Injection, FaultReport } from './fault.ts';
import { buildFault, Lab } from './fault-site.case.ts';
import { runWork, type Work } from './work.ts';

/** Injects and heals a fault, and returns its final report. */
function run(lab: Lab, fields: Partial<Injection> & Pick<Injection, 'kind'>): FaultReport {
  lab.disks &&= { ...lab.disks, hasFaultPoints: false };
  const engine = new FaultEngine(lab);
  const finish = (work: Work<FaultReport>): FaultReport => {
    let report: FaultReport | undefined;
    runWork(
      work,
      (result) => (report = result),
      (error) => expect.unreachable(String(error)),
    );
    lab.pass(10_000);
    return report!;
  };
  const injected = finish(engine.inject(buildFault(1, { nodes: ['n1'], ...fields })));
  lab.log.push('heal');
  return injected.error === undefined ? finish(engine.undo(1)) : injected;
}

test('a power loss kills all its nodes before it discards anything', () => {
  const lab = new Lab();
  lab.respond = () => ({ counters: { bytesDropped: 5 }, detail: 'wal' });
  expect(run(lab, { kind: 'power', shape: 'majority', nodes: ['n1', 'n2'] })).toMatchObject({
    bitten: true,
    counters: { killed: 2, bytesDropped: 10, restarted: 2 },
    details: ['n1: wal', 'n2: wal'],
  });
  expect(lab.log.join()).toBe('kill n1,kill n2,cut n1,cut n2,heal,start n1,start n2');
});

test('a power loss is ineffective if the node never wrote to the disk', () => {
  expect(run(new Lab(), { kind: 'power' }).bitten).toBe(false);
});

test('stale damage restores a copy that was taken while the node still ran', () => {
  const lab = new Lab();
  lab.respond = (request) => {
    expect(request).toMatchObject({ files: ['*.blk'] });
    return { counters: request.op === 'damage' ? { bytesDamaged: 9 } : {} };
  };
  expect(run(lab, { kind: 'corrupt', shape: 'stale' }).bitten).toBe(true);
  expect(lab.log.join()).toBe('copy n1,heal,kill n1,damage n1,start n1');
});

test('deferred damage occurs while all nodes are down, and its node returns with the first majority', () => {
  const lab = new Lab();
  lab.respond = () => ({ counters: { bytesDamaged: 9 } });
  const engine = new FaultEngine(lab);
  const perform = (work: Work<FaultReport>): void =>
    runWork(
      work,
      ({ error }) => expect(error).toBeUndefined(),
      (error) => expect.unreachable(String(error)),
    );
  const damage = { kind: 'corrupt', shape: 'truncate', params: { deferred: 1 } } as const;
  const crash = { kind: 'kill', shape: 'all', params: { lateMs: 2000 } } as const;
  perform(engine.inject(buildFault(1, { ...damage, nodes: ['n3'] })));
  expect(lab.log).toEqual([]);
  perform(engine.inject(buildFault(2, { ...crash, nodes: ['n3', 'n1', 'n2'] })));
  lab.pass(100);
  lab.log.length = 0;
  perform(engine.undo(2));
  perform(engine.undo(1));
  lab.pass(1000);
  expect(lab.log.filter((line) => line.includes('n3')).slice(-2)).toEqual([
    'damage n3',
    'start n3',
  ]);
  expect([...lab.dead]).toEqual(['n2']);
  lab.pass(2000);
  expect(lab.dead.size).toBe(0);
});

test.each([
  [1, ',kill n1,start n1'],
  [0, ''],
])('after %i failed writes, healing ends with "%s"', (writesFailed, restart) => {
  const lab = new Lab();
  lab.respond = () => ({ counters: { writesFailed } });
  expect(run(lab, { kind: 'disk', shape: 'full' }).bitten).toBe(writesFailed > 0);
  expect(lab.log.join()).toBe(`fail {"write":"ENOSPC"},heal,fail {}${restart}`);
});

test.each([
  [{ onSync: 1, staysDirty: 0 }, false],
  [{ onSync: 1, staysDirty: 1 }, true],
  // Earlier releases stored this form.
  [{ onSync: 1 }, true],
])('after a failed fsync with %j, the pages stay dirty: %s', (params, staysDirty) => {
  const lab = new Lab();
  run(lab, { kind: 'disk', shape: 'eio', params });
  expect(lab.log[0]).toBe(`fail ${JSON.stringify({ sync: 'EIO', staysDirty })}`);
});

test('a torn write crashes the node while its fsync is stalled', () => {
  const lab = new Lab();
  lab.respond = ({ op }) => ({
    counters: {},
    ...(op === 'await-breakpoint' && { detail: 'sync of log' }),
  });
  // A stalled fsync alone does not prove that any data was lost.
  expect(run(lab, { kind: 'disk', shape: 'torn' })).toMatchObject({
    bitten: false,
    counters: { syncsStalled: 1 },
  });
  expect(lab.log.join()).toBe(
    'breakpoint n1,await-breakpoint n1,kill n1,cut n1,breakpoint n1,heal,start n1',
  );
});

test('a cluster without disks rejects a power loss and kills nothing', () => {
  const lab = new Lab();
  lab.disks = undefined;
  expect(run(lab, { kind: 'power' }).error).toMatch(/started without disk faults/);
  expect(lab.dead.size).toBe(0);
});
