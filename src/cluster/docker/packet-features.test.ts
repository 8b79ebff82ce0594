import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { release, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Engine } from './engine.ts';
import type { PacketFeatures } from './inside/measure.ts';
import { cachedPacketFeatures, probePacketFeatures } from './packet-features.ts';

const ALL = {
  drop: true,
  loss: true,
  disconnect: true,
  netem: true,
  rate: true,
  copies: true,
} as const;
const HOUR_MS = 3_600_000;

let cache: string;
beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), 'hermes-cache-'));
  vi.stubEnv('XDG_CACHE_HOME', cache);
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  rmSync(cache, { recursive: true });
});

/** Returns an engine whose cached probe result is `features`. */
async function measured(features: PacketFeatures, kernel = 'another'): Promise<Engine> {
  const step: Engine['step'] = async () => JSON.stringify(features);
  const address: Engine['address'] = { flags: [], url: 'unix:///var/run/docker.sock' };
  const engine = { address, step, info: async () => ({ id: 'id', kernel }) } as Engine;
  await probePacketFeatures(engine, 'image', () => {});
  return engine;
}

test('caches a result indefinitely if every fault works', async () => {
  const engine = await measured(ALL);
  vi.setSystemTime(Date.now() + HOUR_MS);
  expect(await cachedPacketFeatures(engine, 0)).toEqual(ALL);
});

test('a result without netem expires, since the module may have been installed', async () => {
  const features = { ...ALL, netem: 'the kernel has no sch_netem' };
  const engine = await measured(features);
  expect(await cachedPacketFeatures(engine)).toEqual(features);
  expect(await cachedPacketFeatures(engine, 0)).toBeUndefined();
  vi.setSystemTime(Date.now() + HOUR_MS);
  expect(await cachedPacketFeatures(engine)).toBeUndefined();
});

test("a result without netem on this machine's kernel lasts until the modules change", async () => {
  const features = { ...ALL, netem: 'the kernel has no sch_netem' };
  const engine = await measured(features, release());
  vi.setSystemTime(Date.now() + HOUR_MS);
  expect(await cachedPacketFeatures(engine)).toEqual(features);
  expect(await cachedPacketFeatures(engine, 0)).toBeUndefined();
  const [file] = globSync(join(cache, '**/packets-*.json')) as [string];
  writeFileSync(file, readFileSync(file, 'utf8').replace('"modules":"', '"modules":"removed '));
  expect(await cachedPacketFeatures(engine)).toBeUndefined();
});
