/** Decides whether a variable that the test's `env` does not set may be pointed at the relay. It is pure. */
import type { Project } from '../../test-file/processes/env-files.ts';
import { type Endpoint, listMentions, type Mention, type Variables } from './addresses.ts';

/** The sources of a process's variables, in descending precedence. */
export interface Sources {
  readonly env: Variables;
  readonly inherited: Variables;
  readonly dotenv: Variables;
}

const TEMPLATE = /(?:^|[./_-])(?:example|sample|template|tmpl|tpl|dist|schema)(?:\.[^/]*)?$/i;
/** Many applications load `.env` only in development. */
const PRODUCTION = /\b(?:NODE|RAILS|RACK|APP)_ENV=['"]?(?:prod|staging)|\s-e +production\b/;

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
  sources: Sources & { readonly command: string },
  { files, urls, loadsDotenv }: Project,
): string | undefined {
  const merged = mergeSources(sources);
  const isInherited = variable in sources.inherited;
  // Clients that shard by address would disagree if only some of them got the relay's.
  if (listCandidates(sources).filter((each) => each.variable === variable).length > 1)
    return 'it has several addresses';
  const isAlias = (each: Mention): boolean =>
    leadsTo(each.endpoint, endpoint) || leadsTo(endpoint, each.endpoint);
  const conflict = files.find(({ path, variables }) => {
    if (TEMPLATE.test(path) || (isInherited && path === '.env')) return false;
    const aliases = listMentions(variables, []).filter(isAlias);
    const related = [
      ...aliases.map((each) => each.variable),
      ...Object.keys(variables).filter((name) => getPrefix(name) === getPrefix(variable)),
    ];
    const expected = isInherited ? merged : sources.dotenv;
    return related.some((name) => variables[name] !== expected[name]);
  });
  if (conflict !== undefined) return `${conflict.path} has a conflicting value`;
  if (isInherited) return undefined;
  const value = merged[variable] ?? '';
  if (/[$\\`]/.test(value)) return 'its value depends on how .env is expanded';
  // A port alone cannot select another database on the server.
  if (/^\d+$/.test(value) && loadsDotenv) return undefined;
  // If the application skips `.env`, the variable would override the default that it has used.
  const fallback = urls.find(
    ({ url }) => getDatabase(url) !== getDatabase(value) && listMentions({ url }, []).some(isAlias),
  );
  if (fallback !== undefined) return `${fallback.path} has another URL for the same server`;
  const settings = Object.entries({ ...sources.inherited, ...sources.env }).map((entry) =>
    entry.join('='),
  );
  if ([sources.command, ...settings].some((each) => PRODUCTION.test(each)))
    return 'the application may not load .env in production mode';
  return loadsDotenv ? undefined : 'nothing shows that the application loads .env';
}

function getDatabase(url: string): string | undefined {
  return /\/\/[^/]*\/([^?]+)/.exec(url)?.[1];
}

/** Variables with the same prefix, such as `DB_PORT` and `DB_NAME`, describe one connection. */
function getPrefix(name: string): string {
  return /^(?:PG|POSTGRES|MYSQL|DATABASE)/.test(name) ? 'DB' : name.replace(/_.*/, '');
}
