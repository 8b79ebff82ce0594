/** Converts the command line that reproduces a published finding into arguments for the locally installed programs. */
import { etcdSetting } from '../../../targets/etcd/flags.ts';
import { resolveBuild } from '../../cluster/target/find-program.ts';
import { loadTarget } from '../../runner/setup/user-modules.ts';

/**
 * Splits a command line into arguments, which may be shell-quoted, and adapts etcd's flags to the installed version.
 * Throws a `UserError` if the command requires etcd and etcd is not installed.
 */
export async function findingArguments(line: string): Promise<readonly string[]> {
  const words = (line.match(/(?:'[^']*'|\\'|\S)+/g) ?? []).map((word) =>
    word.replaceAll(/'([^']*)'|\\(')/g, '$1$2'),
  );
  if (!line.startsWith('--target etcd ')) return words;
  const build = await resolveBuild((await loadTarget('etcd')).value, undefined);
  return words.map((word) => etcdSetting(word, build?.version));
}
