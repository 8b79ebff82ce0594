/** Crashes that follow disk writes, and the brief handovers that they end, in virtual time. */
import { expect, test } from 'vitest';
import type { NodeName } from '../../../../base/operation.ts';
import type { Fault, FaultReport } from '../../../../nemesis/fault.ts';
import type { Waits } from '../../../../nemesis/timing.ts';
import { toCompanion, ElectingMap, listHandovers, planWithHandovers } from '../handovers.case.ts';
import { runPlan } from '../../fixtures/map-plan.case.ts';

const WRITE_NS = 100e6;

/** No election succeeds, and each node writes at a steady rate from the moment at which it is watched. */
class WritingMap extends ElectingMap {
  override electionNs = Infinity;
  restartNs = 0;
  writes = true;
  watchers = 0;

  onDiskWrite(_node: NodeName, fn: () => void): () => void {
    let isWatched = true;
    const write = (): void => {
      if (!isWatched) return;
      this.at(this.nowNs() + WRITE_NS, write);
      fn();
    };
    if (this.writes) this.at(this.nowNs() + WRITE_NS, write);
    this.watchers += 1;
    return () => {
      this.watchers -= Number(isWatched);
      isWatched = false;
    };
  }

  override undo(id: number, done: (report: FaultReport) => void): void {
    const isKill = this.injected.some((fault) => fault.id === id && fault.kind === 'kill');
    super.undo(id, (report) =>
      this.at(this.nowNs() + (isKill ? this.restartNs : 0), () => done(report)),
    );
  }
}

const HANDOVERS = listHandovers(3, { maxNs: 1e9 }).map((fault) => ({ ...fault, forNs: 10e9 }));
const [FIRST, SECOND, THIRD] = HANDOVERS as [Fault, Fault, Fault];

function crash(handover: Fault, count: number): Fault {
  const waits: Waits = [{ type: 'disk-writes', count, delayNs: 8e6 }];
  return toCompanion(handover, {
    kind: 'kill',
    shape: 'one',
    nodes: ['n3'],
    waits,
    end: { type: 'crash' },
  });
}

async function run(faults: readonly Fault[], system: WritingMap) {
  const { record } = await runPlan({ ...planWithHandovers(faults), ops: 1000 }, system);
  return record.faults.map(({ fault, startNs = NaN }) => [fault.kind, Math.round(startNs / 10e6)]);
}

test('the crash follows its write, and the next handover follows the crash', async () => {
  const system = new WritingMap();
  expect(await run([FIRST, crash(FIRST, 2), SECOND], system)).toEqual([
    ['partition', 50],
    ['kill', 71],
    ['partition', 75],
  ]);
  expect(system.watchers).toBe(0);
});

test('neither the writes nor the time of a restart count', async () => {
  const system = new WritingMap();
  system.restartNs = 3e9;
  const faults = [FIRST, crash(FIRST, 1), SECOND, crash(SECOND, 1), THIRD];
  const starts = (await run(faults, system)).map(([, start]) => start as number);
  expect(starts[3]! - starts[2]!).toBeGreaterThan(310);
  expect(starts[3]! - starts[2]!).toBeLessThan(315);
  expect(starts[4]! - starts[3]!).toBe(4);
});

test('without a write, the handover ends at its own limit and the crash is left out', async () => {
  const system = new WritingMap();
  system.writes = false;
  expect(await run([FIRST, crash(FIRST, 1), SECOND], system)).toEqual([
    ['partition', 50],
    ['partition', 150],
  ]);
});
