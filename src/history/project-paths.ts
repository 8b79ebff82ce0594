/**
 * Stores the paths in a plan or a recipe so that they survive a move of the project: `<project>/target.ts` or
 * `<home>/bin/server`. Any string may be one, also after `=` as in `--config=PATH`. Other paths stay as they are.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { writeAtomically } from './write-atomically.ts';

const PROJECT = '<project>';
const HOME = '<home>';
const STORED_PATH = /^([^=]*=)?(<project>|<home>)\/(.*)$/s;

/** Writes a document as JSON, with the paths relative to the project that contains the file. */
export function writeWithPaths(file: string, document: object): Promise<void> {
  const project = findProject(dirname(file));
  const text = JSON.stringify(
    document,
    forStrings((each) => toStored(each, project)),
    2,
  );
  return writeAtomically(file, [`${text}\n`]);
}

function toStored(text: string, project: string | undefined): string {
  const start = isAbsolute(text) ? 0 : text.indexOf('=') + 1;
  const path = text.slice(start);
  // A path in a container or in a URL may begin like the project's, as `/app/items` does.
  const isOwn = project !== undefined && isInside(path, project) && existsSync(path);
  const [name, root] = isOwn ? [PROJECT, project] : [HOME, homedir()];
  if (!isInside(path, root)) return text;
  return `${text.slice(0, start)}${name}/${path.slice(root.length + 1).replaceAll(sep, '/')}`;
}

/** Makes the paths absolute in a document that was read from `dir`. */
export function resolvePaths<T>(document: T, dir: string): T {
  const json = JSON.stringify(document);
  if (!json.includes(PROJECT) && !json.includes(HOME)) return document;
  const project = chooseProject(dir, listProjectPaths(json));
  const expand = (_: string, prefix = '', root: string, path: string): string =>
    `${prefix}${join(root === HOME ? homedir() : project, path)}`;
  return JSON.parse(
    json,
    forStrings((text) => text.replace(STORED_PATH, expand)),
  ) as T;
}

function listProjectPaths(json: string): string[] {
  const paths: string[] = [];
  const collect = (text: string): void => {
    const [, , root, path = ''] = STORED_PATH.exec(text) ?? [];
    if (root === PROJECT) paths.push(path);
  };
  JSON.parse(json, forStrings(collect));
  return paths;
}

/**
 * Returns the directory that has most of the files. Some may be missing, such as a program that has not been built. The
 * project may since have become part of a repository, or left one, and a recipe may have been downloaded to any directory.
 */
function chooseProject(dir: string, paths: readonly string[]): string {
  const repository = findRepository(dir);
  const enclosing = listAncestors(dir).filter((each) => !repository || isInside(each, repository));
  const candidates = [repository, ...enclosing, findProject('.')].filter(
    (each) => each !== undefined,
  );
  const countFiles = (root: string): number =>
    paths.filter((path) => existsSync(join(root, path))).length;
  const [best = ''] = candidates.toSorted((a, b) => countFiles(b) - countFiles(a));
  return countFiles(best) > 0 ? best : (repository ?? process.cwd());
}

/** Returns the Git repository that contains the directory, or else the working directory if that does. */
function findProject(dir: string): string | undefined {
  return findRepository(dir) ?? listAncestors(dir).find((each) => each === process.cwd());
}

/** A repository in the home directory holds the user's settings, and is no project. */
function findRepository(dir: string): string | undefined {
  return listAncestors(dir).find((each) => each !== homedir() && existsSync(join(each, '.git')));
}

/** Returns the directory itself first. */
function listAncestors(dir: string): string[] {
  const path = resolve(dir);
  return path === dirname(path) ? [path] : [path, ...listAncestors(dirname(path))];
}

/** Nothing is inside the root directory, which is neither a project nor a home. */
function isInside(path: string, directory: string): boolean {
  return path.startsWith(directory + sep);
}

/** Returns the path as others would find it in their copy of the project that contains `dir`. */
export function toProjectPath(path: string, dir: string): string {
  const project = findProject(dir) ?? process.cwd();
  return isInside(path, project) ? relative(project, path) : path;
}

/** Replaces the home directory, which usually has the user's name, in a text that may be published. */
export function hideHome(text: string): string {
  const home = homedir();
  if (home === dirname(home)) return text;
  return text.replaceAll(new RegExp(String.raw`(?<![\w.~-])${RegExp.escape(home)}(?=/)`, 'g'), '~');
}

function forStrings(change: (text: string) => unknown): (name: string, value: unknown) => unknown {
  return (_, value) => (typeof value === 'string' ? change(value) : value);
}
