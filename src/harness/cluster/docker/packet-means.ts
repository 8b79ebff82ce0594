/**
 * Probes which packet faults work on an engine, in a throwaway container. If all of them work, the result is cached
 * until the engine's kernel or the base image changes.
 */
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Engine } from './engine.ts';
import { baseTag } from './image/base-image.ts';
import { cacheFolder } from './image/image-lock.ts';
import { INSIDE } from './inside-paths.ts';
import type { PacketMeans } from './inside/measure.ts';

const MEASURE_WITHIN_MS = 30_000;
/** Increment this when the probe changes. */
const MEASURE = 1;
/** A missing kernel module can be installed at any time, so a result that lacks a fault expires. */
const INCOMPLETE_TTL_MS = 60_000;

/** Runs the probe and caches the result. Throws a `UserError` if no container can run. */
export async function measurePacketMeans(
  engine: Engine,
  image: string,
  onStep: (text: string) => void,
): Promise<PacketMeans> {
  onStep('network: probing which faults the engine supports');
  const said = await engine.step('run a container', runArgs(image), {
    input: `${JSON.stringify({ command: INSIDE.node, args: [ENTRY] })}\n`,
    timeoutMs: MEASURE_WITHIN_MS,
  });
  const means = JSON.parse(said) as PacketMeans;
  // This result is not cached, so that the probe runs again once the user has fixed the problem.
  if (means.drop !== true) return means;
  const file = await fileFor(engine);
  writeFileSync(`${file}.${process.pid}`, said);
  renameSync(`${file}.${process.pid}`, file);
  return means;
}

/**
 * Returns the cached result, unless it lacks a fault and is older than `ttlMs`. Throws a `UserError` if no engine
 * responds.
 */
export async function knownPacketMeans(
  engine: Engine,
  ttlMs: number = INCOMPLETE_TTL_MS,
): Promise<PacketMeans | undefined> {
  const file = await fileFor(engine);
  const means = read(file);
  if (means === undefined || Object.values(means).every((each) => each === true)) return means;
  return Math.abs(Date.now() - statSync(file).mtimeMs) < ttlMs ? means : undefined;
}

async function fileFor(engine: Engine): Promise<string> {
  const which = '{{.ID}} {{.KernelVersion}}';
  const said = await engine.step('report its kernel version', ['info', '--format', which]);
  const key = createHash('sha256')
    .update(`${MEASURE} ${said.trim()} ${baseTag()}`)
    .digest('hex')
    .slice(0, 16);
  return join(cacheFolder(), `packets-${key}.json`);
}

/** Returns the `docker run` arguments of the probe, which has the same privileges as a node's container. */
function runArgs(image: string): string[] {
  return [
    ...['run', '--rm', '--interactive', '--network', 'none', '--user', '0:0', '--read-only'],
    ...['--tmpfs', '/run', '--cap-drop', 'ALL', '--cap-add', 'NET_ADMIN'],
    ...['--security-opt', 'no-new-privileges', image],
  ];
}

const ENTRY = `${INSIDE.source}/harness/cluster/docker/inside/measure.js`;

function read(file: string): PacketMeans | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as PacketMeans;
  } catch {
    return undefined;
  }
}
