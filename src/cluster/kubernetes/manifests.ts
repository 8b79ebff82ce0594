/** Reads the manifests of `--kubernetes`. */
import { existsSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { UserError } from '../../base/user-error.ts';
import { rejectSharedStorage } from './copy-guards.ts';
import { rejectCloudResources } from './custom-resources.ts';
import { rejectClusterScope, rejectHostAccess } from './guards.ts';
import type { Kubectl } from './kubectl.ts';
import { type ApiObject, nameObject } from './objects.ts';
import { rememberObjectSecrets } from './secrets.ts';

/** This command changes nothing and prints each object on a line. kubectl's own parser decides what `0644` or `yes` means. */
const PARSE = ['annotate', '--local', 'hermes-', '--output=jsonpath={@}{"\\n"}'];
const USAGE = 'Name a file or a directory of manifests, or pipe them into --kubernetes -.';

export async function readManifests(kubectl: Kubectl, ...paths: string[]): Promise<ApiObject[]> {
  const objects = (await Promise.all(paths.map((path) => parse(kubectl, path))))
    .flat()
    // `helm template` also prints the hooks for tests, upgrades and removal.
    .filter(({ metadata }) => metadata.annotations?.['helm.sh/hook']?.includes('install') ?? true);
  objects.forEach(rememberObjectSecrets);
  for (const object of objects) rejectHostAccess(nameObject(object), object.spec);
  rejectCloudResources(objects);
  await rejectClusterScope(kubectl, objects);
  objects.forEach(rejectSharedStorage);
  // A pod is rejected if its service account does not exist yet.
  return objects.toSorted((a, b) => Number('spec' in a) - Number('spec' in b));
}

async function parse(kubectl: Kubectl, path: string): Promise<ApiObject[]> {
  if (path !== '-' && !existsSync(path)) throw new UserError(`${path} does not exist.`, USAGE);
  const input = path === '-' && !process.stdin.isTTY ? await buffer(process.stdin) : undefined;
  if (path === '-' && !input?.length) throw new UserError('expected manifests on stdin.', USAGE);
  const lines = await kubectl.run('read the manifests', [...PARSE, `--filename=${path}`], input);
  const objects = (lines.match(/[^\n]+/g) ?? []).map((line) => JSON.parse(line) as ApiObject);
  const unnamed = objects.find(
    ({ apiVersion, metadata }) => !apiVersion || !(metadata?.name ?? metadata?.generateName),
  );
  if (unnamed)
    throw new UserError(
      `a ${unnamed.kind} in the manifests has no metadata.name or no apiVersion.`,
    );
  return objects;
}
