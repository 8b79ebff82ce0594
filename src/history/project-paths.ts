/**
 * Stores the paths in a plan or a recipe so that they survive a move of the project: `<project>/target.ts` or
 * `<home>/bin/server`. Any string may be one, also after `=` as in `--config=PATH`. Other paths stay as they are.
 */
import { existsSync, realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { mapStrings } from '../base/json.ts';
import { writeAtomically } from './write-atomically.ts';

const PROJECT = '<project>';
const HOME = '<home>';
/** The user's own text of this form is stored with one more `<`. */
const STORED_PATH = /^([^=]*=)?(<*)(<project>|<home>)\/(.*)$/s;

/** Identifies the project of a document, because several directories may have files with the same names. */
interface Origin {
  /** The path, within the project, of the parent of the document's directory. The directory itself may get another name. */
  readonly parent?: string;
  /** The stored path of the project, if that does not contain the document. */
  readonly project?: string;
}

/** Writes a document as JSON, with the paths relative to the project that contains the file, or else to the current one. */
export function writeWithPaths(file: string, document: object): Promise<void> {
  const dir = resolve(dirname(file));
  const own = findProject(dir);
  const project = own ?? findProject('.') ?? '';
  const stored = mapStrings(document, (each) => toStored(each, project));
  const origin: Origin =
    own === undefined
      ? { project: toStored(project, '') }
      : { parent: toSlashes(relative(own, dirname(dir))) };
  const complete = listProjectPaths(stored).length === 0 ? stored : { ...stored, origin };
  return writeAtomically(file, [`${JSON.stringify(complete, null, 2)}\n`]);
}

function toStored(text: string, project: string): string {
  if (STORED_PATH.test(text)) return text.replace(STORED_PATH, '$1<$2$3/$4');
  const start = isAbsolute(text) ? 0 : text.indexOf('=') + 1;
  const path = text.slice(start);
  // A path in a container or in a URL may begin like the project's, as `/app/items` does.
  const own = isAbsolute(path) && existsSync(path) ? findWithin(path, project) : undefined;
  if (own !== undefined) return `${text.slice(0, start)}${PROJECT}/${toSlashes(own)}`;
  if (!isInside(path, homedir())) return text;
  return `${text.slice(0, start)}${HOME}/${toSlashes(path.slice(homedir().length + 1))}`;
}

/** Returns the path relative to the project, also if a symbolic link leads to only one of the two. */
function findWithin(path: string, project: string): string | undefined {
  if (project === '') return undefined;
  if (isInside(path, project)) return path.slice(project.length + 1);
  const real = join(toRealPath(dirname(path)), basename(path));
  return isInside(real, toRealPath(project)) ? relative(toRealPath(project), real) : undefined;
}

/** Makes the paths absolute in a document that was read from `dir`. */
export function resolvePaths<T extends object>(stored: T, dir: string): T {
  const json = JSON.stringify(stored);
  if (!json.includes(PROJECT) && !json.includes(HOME)) return stored;
  const { origin = {}, ...document } = stored as T & { origin?: Origin };
  const project = chooseProject(resolve(dir), listProjectPaths(document), origin);
  return mapStrings(document as T, (text) => fromStored(text, project));
}

function fromStored(text: string, project: string): string {
  const [, prefix = '', escape, root, path = ''] = STORED_PATH.exec(text) ?? [];
  if (root === undefined) return text;
  if (escape) return `${prefix}${escape.slice(1)}${root}/${path}`;
  return `${prefix}${join(root === HOME ? homedir() : project, path)}`;
}

function listProjectPaths(document: object): string[] {
  const paths: string[] = [];
  mapStrings(document, (text) => {
    const [, , escape, root, path = ''] = STORED_PATH.exec(text) ?? [];
    if (root === PROJECT && !escape) paths.push(path);
    return text;
  });
  return paths;
}

/**
 * Returns the directory that has most of the files. Some may be missing, such as a program that has not been built. The
 * project may since have become part of a repository, or left one, and a recipe may have been downloaded to any directory.
 */
function chooseProject(dir: string, paths: readonly string[], origin: Origin): string {
  const repository = findRepository(dir) ?? findRepository(toRealPath(dir));
  const enclosing = listAncestors(dir).filter((each) => !repository || isInside(each, repository));
  const candidates = [findOrigin(dir, origin), repository, ...enclosing, findProject('.')].filter(
    (each) => each !== undefined,
  );
  const countFiles = (root: string): number =>
    paths.filter((path) => existsSync(join(root, path))).length;
  const [best = ''] = candidates.toSorted((a, b) => countFiles(b) - countFiles(a));
  return countFiles(best) > 0 ? best : (repository ?? process.cwd());
}

/** Returns the project in which the document was written, unless the document has since been moved within it or into one. */
function findOrigin(dir: string, { parent, project }: Origin): string | undefined {
  if (project !== undefined) return findProject(dir) ? undefined : fromStored(project, '');
  // An empty path would match wherever the document is.
  if (!parent) return undefined;
  return listAncestors(dir).find((each) => join(each, parent) === dirname(dir));
}

/** Returns the Git repository that contains the directory, or else the working directory if that does. */
function findProject(dir: string): string | undefined {
  return (
    findRepository(dir) ?? listAncestors(dir).find((each) => toRealPath(each) === process.cwd())
  );
}

function toRealPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}

function toSlashes(path: string): string {
  return path.replaceAll(sep, '/');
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
  const project = findProject(dir) ?? findProject('.') ?? '';
  return findWithin(path, project) ?? path;
}

/** Replaces the home directory, which usually has the user's name, in a text that may be published. */
export function hideHome(text: string): string {
  const home = homedir();
  if (home === dirname(home)) return text;
  return text.replaceAll(new RegExp(String.raw`(?<![\w.~-])${RegExp.escape(home)}(?=/)`, 'g'), '~');
}
