/** Tells oclif to load the commands from their TypeScript sources, so that no build is needed. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Interfaces, settings } from '@oclif/core';
import { findVersion } from './version.ts';

/** Turns off oclif's own transpiler, because Node runs TypeScript, and returns the options for `Config.load`. */
export function configureSourceLoading(): Interfaces.LoadOptions {
  const root = fileURLToPath(new URL('..', import.meta.url));
  const pjson = JSON.parse(readFileSync(`${root}package.json`, 'utf8'));
  settings.enableAutoTranspile = false;
  pjson.oclif.commands = {
    strategy: 'pattern',
    target: './commands',
    globPatterns: ['**/*.ts', '!**/*.test.ts'],
  };
  pjson.oclif.helpClass = './src/cli/help.ts';
  return { root, pjson, version: findVersion(root), ignoreManifest: true };
}
