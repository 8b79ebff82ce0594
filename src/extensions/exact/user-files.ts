/** Finds the files that a user's target, workload or server needs in the guest, by following their static imports. */
import { existsSync, globSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isPath } from '../../base/modules/user-module.ts';

const IMPORT =
  /^\s*(?:import|export)\s+(?!type\b)(?:[^'"`;]*?\bfrom\s*)?['"]([^'"]+)['"]|\brequire\(\s*['"]([^'"]+)['"]\s*\)/gm;
const VARIABLE = /\bprocess\.env(?:\.(\w+)|\[['"](\w+)['"]\])/g;
const SUFFIXES = ['', '.ts', '.js', '.json', '/index.ts', '/index.js'];

export interface UserFiles {
  /** The paths, which may lead through symbolic links. */
  readonly paths: readonly string[];
  /** The environment variables that the user's own code reads. */
  readonly variables: readonly string[];
}

/** `roots` are files or directories. `hermesRoot` is the package whose build the image has anyway. */
export function collectUserFiles(roots: readonly string[], hermesRoot: string): UserFiles {
  const paths = new Set<string>();
  const variables = new Set<string>();
  const addTree = (dir: string): void => {
    for (const name of globSync('**', { cwd: dir })) paths.add(join(dir, name));
  };
  const addPackage = (name: string, from: string): void => {
    const manifest = findUp(from, `node_modules/${name}/package.json`);
    if (manifest === undefined || paths.has(manifest)) return;
    paths.add(manifest);
    const dir = realpathSync(dirname(manifest));
    if (dir === hermesRoot) return;
    addTree(dir);
    const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(
      readFileSync(manifest, 'utf8'),
    ) as Record<string, object | undefined>;
    for (const each of Object.keys({
      ...dependencies,
      ...optionalDependencies,
      ...peerDependencies,
    }))
      addPackage(each, dir);
  };
  const addFile = (path: string): void => {
    if (paths.has(path)) return;
    paths.add(path);
    if (!isPath(path)) return;
    const dir = dirname(realpathSync(path));
    // The nearest manifest decides whether the file is an ES module.
    paths.add(findUp(dir, 'package.json') ?? path);
    const text = readFileSync(path, 'utf8');
    if (!path.startsWith(join(hermesRoot, 'src')))
      for (const [, dotted, indexed] of text.matchAll(VARIABLE))
        variables.add(dotted ?? indexed ?? '');
    for (const [, imported, required] of text.matchAll(IMPORT)) {
      const name = imported ?? required ?? '';
      if (!/^[./]/.test(name)) addPackage(/^(?:@[^/]+\/)?[^/]*/.exec(name)?.[0] ?? '', dir);
      else for (const file of resolveImport(resolve(dir, name))) addFile(file);
    }
  };
  for (const root of roots) (isFile(root) ? addFile : addTree)(root);
  return { paths: [...paths], variables: [...variables] };
}

export function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/** TypeScript lets an import omit the extension, or name the `.js` file that it would compile to. */
function resolveImport(path: string): string[] {
  return [...SUFFIXES.map((suffix) => path + suffix), path.replace(/js$/, 'ts')]
    .filter(isFile)
    .slice(0, 1);
}

function findUp(dir: string, name: string): string | undefined {
  if (existsSync(join(dir, name))) return join(dir, name);
  return dir === dirname(dir) ? undefined : findUp(dirname(dir), name);
}
