/**
 * Probes which packet faults work on an engine, in a throwaway container. If all of them work, the result is cached
 * until the engine's kernel or the base image changes.
 */
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { confine } from './container-flags.ts';
import type { Engine } from './engine.ts';
import { baseTag } from './image/base-image.ts';
import { cacheDirectory } from './image/image-lock.ts';
import { INSIDE, insideEntry } from './inside-paths.ts';
import type { PacketFeatures } from './inside/measure.ts';

const PROBE_TIMEOUT_MS = 30_000;
/** The version of the probe, which is part of the cache key. Increment it when the probe changes. */
const PROBE_VERSION = 1;
/**
 * How long to cache a result in which a fault is unsupported. The missing kernel module may be installed at any time.
 */
const INCOMPLETE_TTL_MS = 60_000;

/** Runs the probe and caches the result. Throws a `UserError` if no container can run. */
export async function probePacketFeatures(
  engine: Engine,
  image: string,
  onStep: (text: string) => void,
): Promise<PacketFeatures> {
  onStep('network: probing which faults the engine supports');
  // The probe has the same privileges as a sandbox.
  const run = [
    'run',
    '--rm',
    '--interactive',
    '--network',
    'none',
    '--user',
    '0:0',
    '--tmpfs',
    '/run',
  ];
  const output = await engine.step(
    'run a container',
    [...run, ...confine(['NET_ADMIN'], {}), image],
    {
      input: `${JSON.stringify({ command: INSIDE.node, args: [insideEntry('measure')] })}\n`,
      timeoutMs: PROBE_TIMEOUT_MS,
    },
  );
  const features = JSON.parse(output) as PacketFeatures;
  // If iptables cannot drop packets, the result is not cached, so that the probe runs again once the user has fixed it.
  if (features.drop !== true) return features;
  const file = await cacheFile(engine);
  writeFileSync(`${file}.${process.pid}`, output);
  renameSync(`${file}.${process.pid}`, file);
  return features;
}

/**
 * Returns the cached result, unless it lacks a fault and is older than `ttlMs`. Throws a `UserError` if no engine
 * responds.
 */
export async function cachedPacketFeatures(
  engine: Engine,
  ttlMs: number = INCOMPLETE_TTL_MS,
): Promise<PacketFeatures | undefined> {
  const file = await cacheFile(engine);
  const features = readCache(file);
  if (features === undefined || Object.values(features).every((each) => each === true))
    return features;
  return Math.abs(Date.now() - statSync(file).mtimeMs) < ttlMs ? features : undefined;
}

async function cacheFile(engine: Engine): Promise<string> {
  const { id, kernel } = await engine.info();
  const key = createHash('sha256')
    .update(`${PROBE_VERSION} ${id} ${kernel} ${baseTag()}`)
    .digest('hex')
    .slice(0, 16);
  return join(cacheDirectory(), `packets-${key}.json`);
}

function readCache(file: string): PacketFeatures | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as PacketFeatures;
  } catch {
    return undefined;
  }
}
