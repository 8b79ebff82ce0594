/** Reads the manifests of `--kubernetes`, and checks that deleting one namespace removes all of them. */
import { existsSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { UserError } from '../../../base/user-error.ts';
import { rejectHostAccess } from './guards.ts';
import type { Kubectl } from './kubectl.ts';
import type { ApiObject } from './objects.ts';
import { rememberObjectSecrets } from './secrets.ts';

export interface Manifests {
  /** The namespace that the manifests or `--namespace` name. */
  readonly namespace: string | undefined;
  readonly objects: readonly ApiObject[];
}

/** This command changes nothing and prints each object on a line. kubectl's own parser decides what `0644` or `yes` means. */
const PARSE = ['annotate', '--local', 'hermes-', '--output=jsonpath={@}{"\\n"}'];

/** `paths` are files, directories, or `-` for stdin. */
export async function readManifests(
  kubectl: Kubectl,
  paths: readonly string[],
  namespace: string | undefined,
): Promise<Manifests> {
  const objects = (await Promise.all(paths.map((path) => parse(kubectl, path))))
    .flat()
    .filter(isInstalled);
  objects.forEach(rememberObjectSecrets);
  for (const object of objects) rejectHostAccess(nameObject(object), object.spec);
  const named = objects.map(({ kind, metadata }) =>
    kind === 'Namespace' ? metadata.name : metadata.namespace,
  );
  const namespaces = [...new Set([namespace, ...named].filter(Boolean))];
  if (namespaces.length > 1)
    throw new UserError(
      `the manifests${namespace ? ' and --namespace' : ''} name several namespaces: ${namespaces.join(', ')}.`,
      'Put all objects into one namespace, or name none.',
    );
  await rejectClusterScope(kubectl, objects);
  return { namespace: namespaces[0], objects };
}

export function nameObject({ kind, metadata }: ApiObject): string {
  return `${kind}/${metadata.name ?? metadata.generateName}`;
}

async function parse(kubectl: Kubectl, path: string): Promise<ApiObject[]> {
  if (path !== '-' && !existsSync(path))
    throw new UserError(
      `--kubernetes: ${path} does not exist.`,
      'Name a file or a directory of manifests, or - for stdin.',
    );
  const input = path === '-' && !process.stdin.isTTY ? await buffer(process.stdin) : undefined;
  if (path === '-' && !input?.length)
    throw new UserError(
      '--kubernetes - expects manifests on stdin, which is empty.',
      'Pipe them into this command, for example from helm template.',
    );
  const lines = await kubectl.run('read the manifests', [...PARSE, `--filename=${path}`], input);
  return lines
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as ApiObject);
}

/** `helm template` also prints the hooks for tests, upgrades and removal. */
function isInstalled({ metadata }: ApiObject): boolean {
  return metadata.annotations?.['helm.sh/hook']?.includes('install') ?? true;
}

async function rejectClusterScope(kubectl: Kubectl, objects: readonly ApiObject[]): Promise<void> {
  // The command fails if any aggregated API is down, but still lists the others.
  const { stdout } = await kubectl.attempt(['api-resources', '--no-headers']);
  const toKey = (apiVersion = '', kind = ''): string =>
    `${apiVersion.replace(/[^/]*$/, '')}${kind}`;
  const scopes = new Map(
    [...stdout.matchAll(/(\S+) +(true|false) +(\S+) *$/gm)].map(([, version, namespaced, kind]) => [
      toKey(version, kind),
      namespaced,
    ]),
  );
  const select = (namespaced: string | undefined): string =>
    objects
      .filter(
        ({ apiVersion, kind }) =>
          toKey(apiVersion, kind) !== 'Namespace' &&
          scopes.get(toKey(apiVersion, kind)) === namespaced,
      )
      .map(nameObject)
      .join(', ');
  if (select('false') !== '')
    throw new UserError(
      `the manifests contain cluster-scoped objects, which would outlive the namespace: ${select('false')}.`,
      'Apply those yourself, and remove them from the manifests.',
    );
  if (select(undefined) !== '')
    throw new UserError(
      `the cluster does not know the kind of ${select(undefined)}.`,
      'Check apiVersion and kind, or install the operator that defines them.',
    );
}
