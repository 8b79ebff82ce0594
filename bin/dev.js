#!/usr/bin/env node
// Runs the commands (except the Ink views) from their TypeScript sources without a build. If the current Node cannot
// run them, it re-executes under the Node installed in the checkout.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

if (process.features.typescript && Number.parseInt(process.versions.node, 10) >= 24) await start();
else {
  const { handOver, ownNode } = await import('./own-node.js');
  await handOver(ownNode(), fileURLToPath(import.meta.url));
}

async function start() {
  if (process.env.HERMES_HANDED_OVER !== undefined) (await import('./own-node.js')).followParent();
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
}
