/**
 * Workloads, nemeses and targets by name or from a user's file, which may be TypeScript. An error names what the file
 * lacks.
 */
import { extname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import type { Nemesis } from '../nemesis/fault.ts';
import type { Target } from '../target.ts';
import { isPath, type Loaded, loadFile } from '../../base/modules/user-module.ts';

/** Workloads that come with the program, the default one first. */
export const WORKLOADS: readonly string[] = [
  'rmw',
  'register',
  'append',
  'list-append',
  'rw-register',
  'set',
  'counter',
  'unique-ids',
  'mutex',
  'session',
  'lock',
  'long-fork',
  'watch',
];

/** Systems of others that come with the program. */
export const TARGETS: readonly string[] = [
  'etcd',
  'postgres',
  'mariadb',
  'galera',
  'mongodb',
  'redis',
  'valkey',
  'zookeeper',
];

/** A workload by name, or from a file. */
export async function loadWorkload(name: string): Promise<Loaded<Workload>> {
  if (WORKLOADS.includes(name)) {
    const url = new URL(`../../../workloads/${name}${extname(import.meta.url)}`, import.meta.url);
    const { default: value } = (await import(url.href)) as { default: Workload };
    return { value, module: undefined };
  }
  if (!isPath(name)) {
    throw new UserError(
      `there is no workload "${name}".`,
      `${didYouMean(name, WORKLOADS)}Choose ${WORKLOADS.join(', ')}, or give the path of a file: --workload ./mine.ts.`,
    );
  }
  return loadFile(name, 'workload', {
    name: 'string',
    needs: 'object',
    checks: 'object',
    mix: 'object',
    init: 'function',
    next: 'function',
  });
}

/** A target by name, or from a file. The link proxy, in another process, loads its frames from there too. */
export async function loadTarget(named: string): Promise<Loaded<Target>> {
  if (!isPath(named) && !TARGETS.includes(named))
    throw new UserError(
      `there is no system "${named}".`,
      `${didYouMean(named, TARGETS)}Leave it out for our own replicas, choose ${TARGETS.join(', ')}, or give the path of a file: --target ./mine.ts.`,
    );
  const path = isPath(named) ? named : fileOfTarget(named);
  const loaded = await loadFile<Target>(path, 'target', {
    name: 'string',
    operations: 'object',
    ready: 'function',
    connect: 'function',
  });
  const { name } = loaded.value;
  const { withSpec } = await import('../target/target-spec.ts');
  withSpec(loaded.value, { kind: 'module', path: resolve(path), name });
  // The targets that come with the program are known by name, wherever the program lies.
  return isPath(named) ? loaded : { ...loaded, module: undefined };
}

function fileOfTarget(name: string): string {
  return fileURLToPath(
    new URL(`../../../targets/${name}${extname(import.meta.url)}`, import.meta.url),
  );
}

/** The word that asks for a target: its name if it comes with the program, else its path. */
export function wordOfTarget(target: { readonly name: string; readonly path: string }): string {
  const { name, path } = target;
  return TARGETS.includes(name) && path === fileOfTarget(name) ? name : path;
}

/** A nemesis from a file. */
export function loadNemesis(path: string): Promise<Loaded<Nemesis>> {
  return loadFile(path, 'nemesis', { name: 'string', schedule: 'function' });
}
