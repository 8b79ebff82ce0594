import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type ClusterRecord, writeRecord } from './cluster-record.ts';
import { moveDataAside } from './saved-data.ts';

function save(targetState: [string, string][]): string {
  const root = mkdtempSync(join(tmpdir(), 'saved-'));
  vi.stubEnv('HERMES_STATE', root);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  const dir = join(root, 'default');
  mkdirSync(join(dir, 'data', 'n1'), { recursive: true });
  writeRecord(dir, { dataId: 'a', settings: {}, state: { targetState } } as ClusterRecord);
  return moveDataAside(dir);
}

test('saved data keeps the state of its target, which only the owner can read', () => {
  const path = join(save([['unsealKey', 'k']]), 'cluster-state.json');
  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({ unsealKey: 'k' });
  expect(statSync(path).mode & 0o777).toBe(0o600);
});

test('a target without state adds no file', () => {
  expect(readdirSync(save([]))).toEqual(['n1']);
});
