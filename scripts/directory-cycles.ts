/** Finds the imports that make sibling directories depend on each other, at any depth. Tests and fixtures do not count. */
import { globSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const IMPORT = /(?:from|import\()\s*'(\.[^']+)'/g;
const TEST = /\.(?:test|case|bench)\./;

/** The directories that each directory imports, among its siblings. */
export type DirectoryGraph = ReadonlyMap<string, ReadonlySet<string>>;

export function readDirectoryGraph(root: string): DirectoryGraph {
  const graph = new Map<string, Set<string>>();
  const files = globSync('{src,targets,commands}/**/*.{ts,tsx}', { cwd: root });
  for (const file of files.filter((path) => !TEST.test(path)))
    for (const [, specifier = ''] of readFileSync(`${root}/${file}`, 'utf8').matchAll(IMPORT)) {
      const [from, to] = findSiblings(file, specifier) ?? [];
      if (from && to) graph.set(from, (graph.get(from) ?? new Set<string>()).add(to));
    }
  return graph;
}

/** Returns the shortest cycle of directories that an import of `file` closes, if there is one. */
export function findCycle(
  graph: DirectoryGraph,
  file: string,
  specifier: string,
): string[] | undefined {
  const [from, to] = findSiblings(file, specifier) ?? [];
  if (from === undefined || to === undefined || TEST.test(file)) return undefined;
  const paths = new Map([[to, [from, to]]]);
  for (const [directory, path] of paths)
    for (const next of graph.get(directory) ?? [])
      if (!paths.has(next)) paths.set(next, [...path, next]);
  return paths.get(from);
}

/** Returns the directories in which the paths of a file and of its import diverge. */
function findSiblings(file: string, specifier: string): [string, string] | undefined {
  if (!specifier.startsWith('.')) return undefined;
  const from = posix.dirname(file).split('/');
  const to = posix.dirname(posix.join(posix.dirname(file), specifier)).split('/');
  const depth = from.findIndex((name, i) => name !== to[i]);
  if (depth < 1 || depth >= to.length) return undefined;
  return [from.slice(0, depth + 1).join('/'), to.slice(0, depth + 1).join('/')];
}
