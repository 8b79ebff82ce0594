#!/usr/bin/env node
// Runs the commands (except the Ink views) from their TypeScript sources without a build.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import './library/refuse-old-node.cjs';

const { settings } = await import('@oclif/core');
const { main } = await import('../src/cli/main.ts');
const root = fileURLToPath(new URL('..', import.meta.url));
const pjson = JSON.parse(await readFile(new URL('../package.json', import.meta.url), 'utf8'));
settings.enableAutoTranspile = false;
pjson.oclif.commands = {
  strategy: 'pattern',
  target: './commands',
  globPatterns: ['**/*.ts', '!**/*.test.ts'],
};
pjson.oclif.helpClass = './src/cli/help.ts';
await main({ root, pjson, ignoreManifest: true });
