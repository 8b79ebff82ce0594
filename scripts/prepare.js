// npm runs this script after `npm ci`, before `npm pack`, and silently on the first `npx hermes` in a checkout, when it
// links the checkout into its cache. The last case needs no build: an installed checkout is already built, and the
// launcher reports it if not.
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';

/**
 * Runs npm with its output redirected to stderr, because scripts read the tarball's name from the stdout of `npm pack`.
 */
function npm(...args) {
  const { status } = spawnSync('npm', args, {
    stdio: ['inherit', 2, 2],
    shell: process.platform === 'win32',
  });
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * To install a Git URL, npm runs this script twice in a temporary clone. The first run, which has `_PACOTE_NO_PREPARE_`
 * in its environment, leaves this file so that the second does not build again.
 */
const BUILT = 'node_modules/.hermes-built';

const command = process.env.npm_command;
// `npm pack` does not install the build tools. The flags override settings inherited from the outer npm.
if (command === 'pack' && !existsSync('node_modules'))
  npm('ci', '--ignore-scripts', '--include=dev', '--dry-run=false');
// npm 10 runs this script before `npm pack` even with --ignore-scripts.
if (command !== 'exec' && process.env.npm_config_ignore_scripts !== 'true' && !existsSync(BUILT)) {
  npm('run', 'build');
  if (process.env._PACOTE_NO_PREPARE_ !== undefined) writeFileSync(BUILT, '');
}
