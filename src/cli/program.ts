/** The command that started the program, for commands that can be pasted. */
import { basename, delimiter, dirname, relative } from 'node:path';
import { shellWord } from '../base/shell-word.ts';

/** How each package manager runs a program of the project. */
const RUNNERS = { pnpm: 'pnpm exec', yarn: 'yarn', bun: 'bunx' } as const;
/** The start script of the installed package; pnpm's `hermes` is a shell script that names it. */
const INSTALLED = /[\\/]node_modules[\\/]hermes[\\/]bin[\\/]run\.js$/;

/** How the user started Hermes, by the path that Node got: `npx hermes`, `hermes` or `node …/run.js`. */
export function programOf(script: string, env: NodeJS.ProcessEnv, cwd: string): string {
  const installed = INSTALLED.test(script);
  const name = installed ? 'hermes' : basename(script).replace(/\.cmd$/, '');
  const below = relative(cwd, script);
  const outside = below.startsWith('..');
  const path = outside ? script : below;
  if (/\.[cm]?[jt]s$/.test(name)) return `node ${shellWord(path)}`;
  const manager = /^(pnpm|yarn|bun)\//.exec(env['npm_config_user_agent'] ?? '')?.[1];
  if (
    manager !== undefined ||
    env['npm_command'] !== undefined ||
    env['npm_lifecycle_event'] !== undefined
  )
    return `${RUNNERS[manager as keyof typeof RUNNERS] ?? 'npx'} ${name}`;
  if (installed) return outside ? name : `npx ${name}`;
  const found = (env['PATH'] ?? '').split(delimiter).includes(dirname(script));
  return found ? name : shellWord(path.includes('/') ? path : `./${path}`);
}
