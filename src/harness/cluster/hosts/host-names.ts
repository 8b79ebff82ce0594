/** `--hosts m1,m2,m3`: names of the user's own ssh configuration. */
import { UserError } from '../../../base/user-error.ts';

/** Throws a `UserError` on a name that no host can have. */
export function hostNames(text: string): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  // What begins with a dash would be an option of ssh.
  const odd = names.find((name) => !/^[^-\s'"][^\s'"]*$/.test(name));
  if (odd !== undefined)
    throw new UserError(
      `--hosts ${text}: "${odd}" is no name of a host.`,
      'Name hosts as you do for ssh, with commas: --hosts m1,m2,m3.',
    );
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined)
    throw new UserError(
      `--hosts ${text}: ${twice} is there twice.`,
      'Name each once: where there are more nodes than hosts, they share them.',
    );
  return names;
}

/** Throws a `UserError` if hosts were named but the runtime cannot use any. */
export function refuseHosts(hosts: readonly string[] | undefined, runtime: string): void {
  if (hosts === undefined) return;
  throw new UserError(
    `--hosts: the runtime ${runtime} runs nothing there.`,
    runtime === 'docker'
      ? 'For containers on another machine name its engine: --docker-host ssh://NAME. Or leave out --runtime.'
      : 'Leave out --runtime, or --hosts.',
  );
}
