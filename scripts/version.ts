/** Determines the version that `hermes --version` prints. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** `git archive` replaces this with the commit. npm installs a URL of GitHub from such an archive, not from a clone. */
const ARCHIVED_COMMIT = '$Format:%H$';

/** Returns the package's version, with the commit as build metadata if it is known, as in `0.1.0+ab916fc2`. */
export function findVersion(root: string): string {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  // Without its own `.git`, a copy of the source would report the commit of an enclosing repository.
  const commit = existsSync(join(root, '.git'))
    ? spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout
    : ARCHIVED_COMMIT;
  const abbreviated = /^[\da-f]{8}/.exec(commit ?? '')?.[0];
  return abbreviated === undefined ? version : `${version}+${abbreviated}`;
}
