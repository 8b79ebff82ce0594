/** Parses `--hosts m1,m2,m3`, a list of destinations from the user's SSH configuration. */
import { UserError } from '../../base/user-error.ts';

/** Splits the list. Throws a `UserError` if a name is invalid or repeated. */
export function parseHosts(text: string): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  // ssh would treat a name that begins with a dash as an option.
  const invalid = names.find((name) => !/^[^-\s'"][^\s'"]*$/.test(name));
  if (invalid !== undefined)
    throw new UserError(
      `Invalid --hosts "${text}": "${invalid}" is not a valid host name.`,
      'Separate SSH host names with commas: --hosts m1,m2,m3.',
    );
  const duplicate = names.find((name, i) => names.indexOf(name) !== i);
  if (duplicate !== undefined)
    throw new UserError(
      `Invalid --hosts "${text}": ${duplicate} is listed twice.`,
      'List each host once. If there are more nodes than hosts, the nodes share them.',
    );
  return names;
}

/** Throws a `UserError` if hosts are given. It is called for runtimes that cannot use them. */
export function rejectHosts(hosts: readonly string[] | undefined, runtime: string): void {
  if (hosts === undefined) return;
  throw new UserError(
    `--hosts cannot be used with the ${runtime} runtime.`,
    runtime === 'docker'
      ? 'To run containers on another machine, use --docker-host ssh://NAME. Otherwise, omit --runtime.'
      : 'Omit either --runtime or --hosts.',
  );
}
