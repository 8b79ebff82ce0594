/**
 * Probes which packet faults work on an engine, in a throwaway container. The result is cached until the engine's kernel
 * or the base image changes or, if a fault is unsupported, until a kernel module may have been added.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { release } from 'node:os';
import { join } from 'node:path';
import { confine } from './container-flags.ts';
import { type Engine, isLocalEngine } from './engine.ts';
import { baseTag } from './image/base-image.ts';
import { cacheDirectory } from './image/image-lock.ts';
import { INSIDE, insideEntry } from './inside-paths.ts';
import type { PacketFeatures } from './inside/measure.ts';

const PROBE_TIMEOUT_MS = 30_000;
/** The version of the probe, which is part of the cache key. Increment it when the probe changes. */
const PROBE_VERSION = 2;
/** How long to cache a result in which a fault is unsupported, on a kernel whose modules cannot be seen from here. */
const INCOMPLETE_TTL_MS = 60_000;

interface Cached {
  readonly features: PacketFeatures;
  /** The result of `describeModules` at the time of the probe. */
  readonly modules?: string | undefined;
}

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
  const cached: Cached = { features, modules: await describeModules(engine) };
  writeFileSync(`${file}.${process.pid}`, JSON.stringify(cached));
  renameSync(`${file}.${process.pid}`, file);
  return features;
}

/**
 * Returns the cached result, unless it has expired. Only a result with an unsupported fault expires: after `ttlMs` if
 * that is given, and otherwise when the kernel modules may have changed. Throws a `UserError` if no engine responds.
 */
export async function cachedPacketFeatures(
  engine: Engine,
  ttlMs?: number,
): Promise<PacketFeatures | undefined> {
  const file = await cacheFile(engine);
  const cached = readCache(file);
  if (cached?.features === undefined) return undefined;
  const { features, modules } = cached;
  if (Object.values(features).every((each) => each === true)) return features;
  if (ttlMs === undefined && modules !== undefined)
    return modules === (await describeModules(engine)) ? features : undefined;
  const ageMs = Math.abs(Date.now() - statSync(file).mtimeMs);
  return ageMs < (ttlMs ?? INCOMPLETE_TTL_MS) ? features : undefined;
}

/** Returns a text that changes when a kernel module is installed or loaded, or undefined if the engine has another kernel. */
async function describeModules(engine: Engine): Promise<string | undefined> {
  const { kernel } = await engine.info();
  if (!isLocalEngine(engine.address) || kernel !== release()) return undefined;
  const index = statSync(`/lib/modules/${kernel}/modules.dep`, { throwIfNoEntry: false });
  const loaded = existsSync('/proc/modules') ? readFileSync('/proc/modules', 'utf8') : '';
  return [index?.mtimeMs, ...(loaded.match(/^\S+/gm) ?? []).toSorted()].join(' ');
}

async function cacheFile(engine: Engine): Promise<string> {
  const { id, kernel } = await engine.info();
  const key = createHash('sha256')
    .update(`${PROBE_VERSION} ${id} ${kernel} ${baseTag()}`)
    .digest('hex')
    .slice(0, 16);
  return join(cacheDirectory(), `packets-${key}.json`);
}

function readCache(file: string): Cached | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Cached;
  } catch {
    return undefined;
  }
}
