import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { FaultEngine } from '../../nemesis/engine.ts';
import { buildFault, Lab } from '../../nemesis/fault-site.case.ts';
import { ActiveFaults } from './active-faults.ts';

let dir = '';
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'hermes-faults-'))));
afterEach(() => rmSync(dir, { recursive: true }));

test('keeps an active fault when another run uses the same id', async () => {
  const file = join(dir, 'faults.json');
  const faults = new ActiveFaults(new FaultEngine(new Lab()), file, new AbortController().signal);
  const first = {};
  const second = {};
  const pause = buildFault(1, { kind: 'pause', nodes: ['n1'] });
  expect(await faults.inject(pause, first)).toMatchObject({ bitten: true });
  expect(await faults.inject(pause, second)).toMatchObject({ error: 'fault 1 is already active' });
  await faults.healFaultsOfRun(second);
  expect(faults.list).toEqual([pause]);
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual([pause]);
  await faults.healFaultsOfRun(first);
  expect(faults.list).toEqual([]);
});
