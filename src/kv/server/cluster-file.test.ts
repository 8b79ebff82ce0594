import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { TEST_SEED } from '../../base/cases.case.ts';
import {
  type ClusterRecord,
  parseClusterRecord,
  readClusterFile,
  writeClusterFile,
} from './cluster-file.ts';

const RECORD: ClusterRecord = {
  directory: { id: 'a', origin: 'bootstrap' },
  initialMembers: ['n1', 'n2'],
  peers: { n2: { id: 'b', origin: 'upgrade' } },
};

test('reads what it wrote, and names a corrupt file', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-cluster-file-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  expect(await readClusterFile(dir)).toBeUndefined();
  await writeClusterFile(dir, RECORD);
  expect(await readClusterFile(dir)).toEqual(RECORD);
  const whole = readFileSync(join(dir, 'cluster'));
  for (let bit = 0; bit < 8 * whole.length; bit++) {
    const damaged = Buffer.from(whole);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    expect(parseClusterRecord(String(damaged)) ?? RECORD, String(damaged)).toMatchObject(RECORD);
  }
  writeFileSync(join(dir, 'cluster'), '{"directory":');
  await expect(readClusterFile(dir)).rejects.toThrow('cluster does not contain a valid identity');
});

test('rejects any other value in a field, and accepts unknown fields', async () => {
  const parseWith = (field: string, value: unknown) =>
    parseClusterRecord(JSON.stringify({ ...RECORD, [field]: value }));
  const property = fc.property(fc.jsonValue(), (value) => {
    expect(parseWith('directory', value)).toBeUndefined();
    expect(parseWith('initialMembers', ['n1', { value }])).toBeUndefined();
    expect(parseWith('peers', { n2: value })).toBeUndefined();
    expect(parseWith('later', value)).toMatchObject(RECORD);
  });
  await fc.assert(property, { seed: TEST_SEED });
});
