/** Detects how hermes was started, so that printed commands can be pasted. */
import { basename, delimiter, dirname, relative } from 'node:path';
import { shellQuote } from '../base/shell-quote.ts';

/** The command with which each package manager runs a project's executables without downloading any. */
const RUNNERS = { pnpm: 'pnpm exec', yarn: 'yarn', bun: 'bunx --no-install' } as const;
/** Matches the launcher of the installed package. pnpm's `hermes` is a shell script that calls it. */
const INSTALLED = /[\\/]node_modules[\\/]hermes[\\/]bin[\\/]run\.js$/;
/** Matches the executable that npm links into a project. In a clone, npx links it into its `_npx` cache instead. */
const LINKED = /(?<![\\/]_npx[\\/]\w+)[\\/]node_modules[\\/]\.bin[\\/]/;

/** Returns the command that starts hermes, such as `npx --no -- hermes`, `hermes` or `node …/run.js`. */
export function detectLauncher(script: string, env: NodeJS.ProcessEnv, cwd: string): string {
  const installed = INSTALLED.test(script);
  const name = installed ? 'hermes' : basename(script).replace(/\.cmd$/, '');
  const relativePath = relative(cwd, script);
  const outside = relativePath.startsWith('..');
  const path = outside ? script : relativePath;
  if (/\.[cm]?[jt]s$/.test(name)) return `node ${shellQuote(path)}`;
  // Before the project's dependencies are installed, a plain npx would download an unrelated package of this name.
  const npx = installed || LINKED.test(script) ? 'npx --no --' : 'npx';
  const manager = /^(pnpm|yarn|bun)\//.exec(env['npm_config_user_agent'] ?? '')?.[1];
  if (
    manager !== undefined ||
    env['npm_command'] !== undefined ||
    env['npm_lifecycle_event'] !== undefined
  )
    return `${RUNNERS[manager as keyof typeof RUNNERS] ?? npx} ${name}`;
  if (installed) return outside ? name : `${npx} ${name}`;
  const isInPath = (env['PATH'] ?? '').split(delimiter).includes(dirname(script));
  return isInPath ? name : shellQuote(path.includes('/') ? path : `./${path}`);
}
