/**
 * Decides whether a variable that the test's `env` does not set may be pointed at the relay. It is pure. Only an inherited
 * variable may be: exporting one from `.env` could move the test to the development database.
 */
import type { EnvFile } from '../../test-file/processes/env-files.ts';
import { type Endpoint, listMentions, type Mention, type Variables } from './addresses.ts';

/** The sources of a process's variables. It may or may not load the files. */
export interface Sources {
  readonly env: Variables;
  readonly inherited: Variables;
  readonly files: readonly EnvFile[];
}

/** An address in a variable that the test's `env` does not set. */
export interface Candidate extends Mention {
  readonly value: string;
  /** The reason why the variable must not be rewritten, if there is one. */
  readonly objection: string | undefined;
}

const TEMPLATE = /(?:^|[./_-])(?:example|sample|template|tmpl|tpl|dist|schema)(?:\.[^/]*)?$/i;

/** Returns the variables that the process starts with. */
export function mergeSources({ env, inherited }: Sources): Variables {
  return { ...inherited, ...env };
}

/** Lists the addresses in the inherited variables, and then those in the files. */
export function listCandidates(sources: Sources): Candidate[] {
  const merged = mergeSources(sources);
  const files = sources.files.filter(({ path }) => !TEMPLATE.test(path));
  const list = (
    variables: Variables,
    findReason: (name: string) => string | undefined,
  ): Candidate[] =>
    listMentions(variables, [])
      .filter(({ variable }) => !(variable in sources.env) && !/proxy$|^npm_/i.test(variable))
      .map((each) => ({
        ...each,
        value: variables[each.variable] ?? '',
        objection: findReason(each.variable),
      }));
  return [
    ...list(merged, (variable) => findObjection(variable, merged, files)),
    ...files.flatMap(({ path, variables }) =>
      list(variables, () => `hermes never exports a value from ${path}`),
    ),
  ];
}

/** Returns whether a connection to `seen` is one to the endpoint that a variable names. */
export function leadsTo(named: Endpoint, seen: Endpoint): boolean {
  if ('port' in named && 'port' in seen) {
    const hosts = named.host === 'localhost' ? ['localhost', '127.0.0.1', '::1'] : [named.host];
    return named.port === seen.port && hosts.includes(seen.host);
  }
  if (!('path' in named && 'path' in seen)) return false;
  const normalize = (path: string): string => path.replaceAll(/^\/var(?=\/run\/)|\/$/g, '');
  const paths = [seen.path, seen.path.replace(/\/\.s\.PGSQL\.\d+$/, '')];
  return paths.map(normalize).includes(normalize(named.path));
}

/** A loader may override the inherited variables, so it is unknown which of two values the process has used. */
function findObjection(
  variable: string,
  merged: Variables,
  files: readonly EnvFile[],
): string | undefined {
  // Clients that shard by address would disagree if only some of them got the relay's.
  if (listMentions(merged, []).filter((each) => each.variable === variable).length > 1)
    return 'it has several addresses';
  const related = Object.keys(merged).filter((name) => getPrefix(name) === getPrefix(variable));
  const conflict = files.find(({ variables }) =>
    related.some((name) => name in variables && variables[name] !== merged[name]),
  );
  return conflict && `${conflict.path} has a conflicting value`;
}

/** Variables with the same prefix, such as `DB_PORT` and `DB_NAME`, describe one connection. */
function getPrefix(name: string): string {
  return /^(?:PG|POSTGRES|MYSQL|DATABASE)/.test(name) ? 'DB' : name.replace(/_.*/, '');
}
