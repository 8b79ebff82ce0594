// npm runs this after `npm ci`, before `npm pack`, and also (unseen, its output dropped) at the first
// `npx hermes` in a clone, when it links the clone into its own cache. Then there is nothing to do: a clone
// that was installed is built, and the start script says so if it is not.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

/** Output goes to stderr, because scripts read the name of the tarball from the stdout of `npm pack`. */
function npm(...args) {
  const { status } = spawnSync('npm', args, {
    stdio: ['inherit', 2, 2],
    shell: process.platform === 'win32',
  });
  if (status !== 0) process.exit(status ?? 1);
}

const command = process.env.npm_command;
// `npm pack` does not install the build tools. The flags override settings inherited from the outer npm.
if (command === 'pack' && !existsSync('node_modules'))
  npm('ci', '--ignore-scripts', '--include=dev', '--dry-run=false');
// npm 10 runs this script before `npm pack` even with --ignore-scripts.
if (command !== 'exec' && process.env.npm_config_ignore_scripts !== 'true') npm('run', 'build');
