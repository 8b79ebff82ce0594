/** Loads workloads, nemeses and targets by name or from a user's file. */
import { dirname, extname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { Nemesis } from '../../nemesis/custom-schedule.ts';
import type { Target } from '../../cluster/target.ts';
import {
  type GivenObjects,
  isPath,
  type Loaded,
  loadFile,
} from '../../base/modules/user-module.ts';
import { guardNemesis } from './guard-nemesis.ts';
import { type CheckFiles, withLoadedChecks } from './workload-checks.ts';
import { TARGET_MEMBERS, WORKLOAD_MEMBERS } from './module-members.ts';

/** The built-in workloads, with the default first. */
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
  'bank',
  'queue',
  'log',
  'crud',
  'listing',
  'predicate',
];

const TARGET_NAMES = [
  'etcd',
  'postgres',
  'mariadb',
  'galera',
  'mongodb',
  'redis',
  'valkey',
  'zookeeper',
  'nats',
] as const;

export type BuiltInTargetName = (typeof TARGET_NAMES)[number];

/** The built-in targets for third-party systems. */
export const TARGETS: readonly string[] = TARGET_NAMES;

export type LoadedWorkload = Loaded<Workload> & CheckFiles;

/** Returns undefined if the file is not of the loader's kind. */
export type WorkloadLoader = (path: string) => Promise<LoadedWorkload> | undefined;

export async function loadWorkload(
  name: string,
  objects?: GivenObjects,
  extensions: readonly { readonly loadWorkload?: WorkloadLoader }[] = [],
): Promise<LoadedWorkload> {
  for (const extension of extensions) {
    const loading = extension.loadWorkload?.(name);
    if (loading !== undefined) return loading;
  }
  if (WORKLOADS.includes(name)) {
    const url = new URL(`../../../workloads/${name}${extname(import.meta.url)}`, import.meta.url);
    const { default: value } = (await import(url.href)) as { default: Workload };
    return { value, module: undefined };
  }
  if (!isPath(name) && objects?.has(name) !== true) {
    throw new UserError(
      `unknown workload "${name}".`,
      `${didYouMean(name, WORKLOADS)}Choose ${WORKLOADS.join(', ')}, or give the path of a file: --workload ./mine.ts or ./mine.sql.`,
    );
  }
  const loaded = await loadFile<Workload>(name, 'workload', WORKLOAD_MEMBERS, objects);
  return withLoadedChecks(loaded, name, dirname(name));
}

/** Loads a target by name or path. The link proxy loads the same file in its own process to get the frame format. */
export async function loadTarget(
  nameOrPath: string,
  objects?: GivenObjects,
): Promise<Loaded<Target>> {
  if (objects?.has(nameOrPath) === true)
    return limitObjectTarget(await loadFile(nameOrPath, 'target', TARGET_MEMBERS, objects));
  if (!isPath(nameOrPath) && !TARGETS.includes(nameOrPath))
    throw new UserError(
      `unknown target "${nameOrPath}".`,
      `${didYouMean(nameOrPath, TARGETS)}Choose ${TARGETS.join(', ')}, give the path of a file (--target ./mine.ts), or omit the flag to test the built-in store.`,
    );
  const path = isPath(nameOrPath) ? nameOrPath : builtInTargetPath(nameOrPath);
  const loaded = await loadFile<Target>(path, 'target', TARGET_MEMBERS);
  const { name } = loaded.value;
  const { withSpec } = await import('../../cluster/target/target-spec.ts');
  withSpec(loaded.value, { kind: 'module', path: resolve(path), name });
  // Built-in targets are recorded by name, so that plans do not depend on where hermes is installed.
  return isPath(nameOrPath) ? loaded : { ...loaded, module: undefined };
}

/** The link proxy and the supervisor run in other processes, which cannot load a target that has no file. */
export function limitObjectTarget(loaded: Loaded<Target>): Loaded<Target> {
  const { frames, ...target } = loaded.value;
  if (frames === undefined && target.members === undefined) return loaded;
  const needsFile = 'needs the file of the target, which was given as an object';
  const unable = {
    ...(frames && { messages: `the link proxy ${needsFile}` }),
    ...(target.members && { member: `the supervisor ${needsFile}` }),
    ...target.unable,
  };
  return { ...loaded, value: { ...target, unable } };
}

function builtInTargetPath(name: string): string {
  return fileURLToPath(
    new URL(`../../../targets/${name}${extname(import.meta.url)}`, import.meta.url),
  );
}

/** Returns the `--target` argument for a target: its name if it is built in, or else its path. */
export function toTargetArgument(target: { readonly name: string; readonly path: string }): string {
  const { name, path } = target;
  return TARGETS.includes(name) && path === builtInTargetPath(name) ? name : path;
}

export async function loadNemesis(
  path: string,
  objects?: GivenObjects,
): Promise<Loaded<Nemesis<Fault>>> {
  const loaded = await loadFile<Nemesis>(
    path,
    'nemesis',
    { name: 'string', schedule: 'function' },
    objects,
  );
  return { ...loaded, value: guardNemesis(loaded.value, path) };
}
