/** Keeps PostgreSQL's password file working, whose lines match by host and port. */
import { closeSync, openSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Endpoint, Variables } from './addresses.ts';

/** An endpoint, and the port or path that replaces it. */
export type Replacement = readonly [Endpoint, string];

/** libpq looks up its default socket directory as `localhost`. */
const DEFAULT_DIRECTORY = /^(?:(?:\/var)?\/run\/postgresql|\/tmp)\/?$/;
const LOCAL_HOST = /^(?:\*|localhost|127\.0\.0\.1|\\:\\:1)$/i;

/** Repeats each line that applies to a relayed endpoint. The order is kept, because the first match counts. */
export function extendPasswords(text: string, replacements: readonly Replacement[]): string {
  return text.replaceAll(
    /^((?:\\.|[^:\\\n])+):(\d+|\*):(.*)$/gm,
    (line, host: string, port: string, rest: string) => {
      const added = replacements.flatMap(([endpoint, relayed]) => {
        if ('port' in endpoint)
          return endpoint.port === Number(port) && LOCAL_HOST.test(host)
            ? `${host}:${relayed}:${rest}`
            : [];
        const isDefault = host === 'localhost' && DEFAULT_DIRECTORY.test(endpoint.path);
        return isDefault || host === endpoint.path ? `${relayed}:${port}:${rest}` : [];
      });
      return [line, ...added].join('\n');
    },
  );
}

export class PasswordFiles {
  readonly #descriptors = new Map<string, number>();

  /** Creates the extended file at `path` if the process needs it, and returns the variable that selects it. */
  copy(
    { PGPASSFILE, HOME = homedir() }: Variables,
    directory: string,
    replacements: readonly Replacement[],
    path: string,
  ): Variables {
    const text = readPrivateFile(resolve(directory, PGPASSFILE ?? join(HOME, '.pgpass')));
    const extended = extendPasswords(text, replacements);
    if (extended === text) return {};
    const descriptor = openSync(path, 'w', 0o600);
    this.#descriptors.set(path, descriptor);
    // An unlinked file cannot outlive hermes, even after SIGKILL. Only Linux lets another process open it.
    const isUnlinked = process.platform === 'linux';
    if (isUnlinked) rmSync(path);
    writeFileSync(descriptor, extended);
    return { PGPASSFILE: isUnlinked ? `/proc/${process.pid}/fd/${descriptor}` : path };
  }

  close(): void {
    for (const [path, descriptor] of this.#descriptors) {
      closeSync(descriptor);
      rmSync(path, { force: true });
    }
    this.#descriptors.clear();
  }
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
