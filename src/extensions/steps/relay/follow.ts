/** Decides whether a variable that the test's `env` does not set may be pointed at the relay. It is pure. */
import type { EnvFile } from '../../test-file/processes/env-files.ts';
import { type Endpoint, listMentions, type Mention, type Variables } from './addresses.ts';

/** The sources of a process's variables, in descending precedence. */
export interface Sources {
  readonly env: Variables;
  readonly inherited: Variables;
  readonly dotenv: Variables;
}

export interface Project {
  /** All definitions in its environment files, including those in `.env`. */
  readonly files: readonly EnvFile[];
  readonly loadsDotenv: boolean;
}

const TEMPLATE = /(?:^|[./_-])(?:example|sample|template|tmpl|tpl|dist|schema)(?:\.[^/]*)?$/i;

export function mergeSources({ env, inherited, dotenv }: Sources): Variables {
  return { ...dotenv, ...inherited, ...env };
}

export function listCandidates(sources: Sources): Mention[] {
  return listMentions(mergeSources(sources), []).filter(
    ({ variable }) => !(variable in sources.env) && !/proxy$|^npm_/i.test(variable),
  );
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

/**
 * Returns why the variable must stay as it is. A connection shows only the server, so setting a value that the process would
 * not have read could select another database on it.
 */
export function findObjection(
  { variable, endpoint }: Mention,
  sources: Sources,
  { files, loadsDotenv }: Project,
): string | undefined {
  const merged = mergeSources(sources);
  const isInherited = variable in sources.inherited;
  // Clients that shard by address would disagree if only some of them got the relay's.
  if (listCandidates(sources).filter((each) => each.variable === variable).length > 1)
    return 'it has several addresses';
  const conflict = files.find(({ path, variables }) => {
    if (TEMPLATE.test(path) || (isInherited && path === '.env')) return false;
    const aliases = listMentions(variables, []).filter(
      (each) => leadsTo(each.endpoint, endpoint) || leadsTo(endpoint, each.endpoint),
    );
    const related = [
      ...aliases.map((each) => each.variable),
      ...Object.keys(variables).filter((name) => getPrefix(name) === getPrefix(variable)),
    ];
    const expected = isInherited ? merged : sources.dotenv;
    return related.some((name) => variables[name] !== expected[name]);
  });
  if (conflict !== undefined) return `${conflict.path} has a conflicting value`;
  if (isInherited) return undefined;
  if (/[$\\`]/.test(merged[variable] ?? '')) return 'its value depends on how .env is expanded';
  return loadsDotenv ? undefined : 'nothing shows that the application loads .env';
}

/** Variables with the same prefix, such as `DB_PORT` and `DB_NAME`, describe one connection. */
function getPrefix(name: string): string {
  return /^(?:PG|POSTGRES|MYSQL|DATABASE)/.test(name) ? 'DB' : name.replace(/_.*/, '');
}
