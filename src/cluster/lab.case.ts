/** Shared helpers for the cluster tests: a private state directory, and checks for a cluster's leftovers. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resolveEngine } from './docker/engine.ts';
import { probeDocker } from './docker/probe.ts';
import { findClusters } from './docker/resources.ts';
import { findNetnsBlocker, probeNetns } from './netns/probe.ts';

/**
 * Points this process and its children at a private state directory, and returns it with a function that removes it.
 */
export function usePrivateStateDirectory(): { readonly root: string; remove(): void } {
  const root = mkdtempSync(join(tmpdir(), 'hermes-'));
  process.env['HERMES_STATE'] = root;
  return { root, remove: () => rmSync(root, { recursive: true, force: true }) };
}

/** Returns the pids of all processes whose command line or state directory contains `text`. It works only on Linux. */
export function findProcesses(text: string): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((pid) => readable(`/proc/${pid}/cmdline`).includes(text))
    .map(Number);
}

/**
 * Returns the pids of all processes that inherited this state directory: the CLI, supervisors, watchdogs and replicas.
 */
export function findClusterProcesses(root: string): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((pid) => readable(`/proc/${pid}/environ`).includes(`HERMES_STATE=${root}\0`))
    .filter((pid) => !/^\d+ \(.*\) Z/.test(readable(`/proc/${pid}/stat`)))
    .map(Number);
}

function readable(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** Waits until `condition` holds. Returns false after `ms` milliseconds. */
export async function eventually(condition: () => boolean, ms: number): Promise<boolean> {
  const end = performance.now() + ms;
  while (!condition()) {
    if (performance.now() > end) return false;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return true;
}

/** Returns the reason why the Docker runtime cannot be tested here, if any. */
export async function dockerSkipReason(): Promise<string | undefined> {
  return (await probeDocker()).problem?.reason;
}

/** Returns the containers, networks and volumes that this state directory's clusters have on the default engine. */
export async function listEngineResources(root: string): Promise<string[]> {
  const found = await findClusters(await resolveEngine(undefined));
  return found.filter(({ dir }) => dir.startsWith(root)).flatMap(({ objects }) => objects);
}

/** Returns the reason why the netns runtime cannot be tested here, if any. */
export async function netnsSkipReason(): Promise<string | undefined> {
  return findNetnsBlocker(await probeNetns())?.reason;
}
