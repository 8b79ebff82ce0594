import { describe, expect, test } from 'vitest';
import { detectLauncher } from './program.ts';

const PATH = { PATH: '/usr/bin:/usr/local/bin' };
const NPX = { ...PATH, npm_command: 'exec' };
/** Yarn 4 sets only this variable. */
const YARN = { ...PATH, npm_config_user_agent: 'yarn/4.0.0 npm/? node/?' };
const PNPM = 'node_modules/.pnpm/hermes@0.1.0/node_modules/hermes/bin/run.js';

describe('printed commands use the launcher that started the program', () => {
  test.each([
    ['/usr/local/bin/hermes', PATH, 'hermes'],
    ['/home/me/app/node_modules/.bin/hermes', PATH, 'node_modules/.bin/hermes'],
    ['/home/me/app/node_modules/.bin/hermes', NPX, 'npx --no -- hermes'],
    ['/home/me/.npm/_npx/6a1f0c/node_modules/.bin/hermes', NPX, 'npx hermes'],
    [
      '/home/me/app/node_modules/.bin/hermes',
      { npm_lifecycle_event: 'check', npm_config_user_agent: 'pnpm/11.0.0 node/v24.0.0' },
      'pnpm exec hermes',
    ],
    [
      `/home/me/app/${PNPM}`,
      { npm_command: 'exec', npm_config_user_agent: 'pnpm/12.0.0' },
      'pnpm exec hermes',
    ],
    ['/home/me/.yarn/cache/x.zip/node_modules/hermes/bin/run.js', YARN, 'yarn hermes'],
    [
      '/home/me/app/node_modules/.bin/hermes',
      { npm_config_user_agent: 'bun/1.5.0' },
      'bunx --no-install hermes',
    ],
    [`/home/me/app/${PNPM}`, PATH, 'npx --no -- hermes'],
    [`/home/me/.pnpm/5/${PNPM}`, PATH, 'hermes'],
    ['/home/me/app/bin/run.js', { npm_command: 'exec' }, 'node bin/run.js'],
    ['/opt/her mes/bin/run.js', PATH, "node '/opt/her mes/bin/run.js'"],
  ])('%s', (script, env, program) => {
    expect(detectLauncher(script, env, '/home/me/app')).toBe(program);
  });
});
