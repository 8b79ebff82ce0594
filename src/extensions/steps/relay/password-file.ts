/** Keeps PostgreSQL's password file working, whose lines match by host and port. */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Endpoint, Variables } from './addresses.ts';

/** An endpoint, and the port or path that replaces it. */
export type Replacement = readonly [Endpoint, string];

/** libpq looks up its default socket directory as `localhost`. */
const DEFAULT_DIRECTORY = /^(?:(?:\/var)?\/run\/postgresql|\/tmp)\/?$/;

/** Repeats each line that applies to a relayed endpoint. The order is kept, because the first match counts. */
export function extendPasswords(text: string, replacements: readonly Replacement[]): string {
  return text.replaceAll(
    /^((?:\\.|[^:\\\n])+):(\d+|\*):(.*)$/gm,
    (line, host: string, port: string, rest: string) => {
      const added = replacements.flatMap(([endpoint, relayed]) => {
        if ('port' in endpoint)
          return endpoint.port === Number(port) ? `${host}:${relayed}:${rest}` : [];
        const isDefault = host === 'localhost' && DEFAULT_DIRECTORY.test(endpoint.path);
        return isDefault || host === endpoint.path ? `${relayed}:${port}:${rest}` : [];
      });
      return [line, ...added].join('\n');
    },
  );
}

/** Writes the extended file to `copy` if the process needs it, and returns the variable that selects it. */
export function copyPasswords(
  { PGPASSFILE, HOME = homedir() }: Variables,
  directory: string,
  replacements: readonly Replacement[],
  copy: string,
): Variables {
  const text = readPrivateFile(resolve(directory, PGPASSFILE ?? join(HOME, '.pgpass')));
  const extended = extendPasswords(text, replacements);
  if (extended === text) return {};
  writeFileSync(copy, extended, { mode: 0o600 });
  return { PGPASSFILE: copy };
}

/** Clients ignore a file that other users can access. */
function readPrivateFile(path: string): string {
  try {
    const stats = statSync(path);
    return stats.isFile() && (stats.mode & 0o077) === 0 ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}
