#!/usr/bin/env node
// The start script. Plain JavaScript that Node 20 can parse, since that may be what `node` means here: it
// then hands over to a Node of its own.
import { existsSync } from 'node:fs';
import module from 'node:module'; // not { enableCompileCache }: Node 20 has no such export and dies at link time
import { fileURLToPath } from 'node:url';
import { OLDEST, isTooOld } from './oldest-node.cjs';

const CANNOT_START = 254; // whatever the user can mend; src/cli/ending.ts has the whole table
const root = fileURLToPath(new URL('..', import.meta.url));

if (isTooOld) await startElsewhere();
else await start();

async function start() {
  if (process.env.HERMES_HANDED_OVER !== undefined) (await import('./own-node.js')).followParent();
  const built = ['src/cli/main.js', 'commands'].map((part) => `${root}dist/${part}`);
  if (!built.every((path) => existsSync(path))) {
    const mend = existsSync(`${root}node_modules`) ? 'npm run build' : 'npm ci';
    refuse('hermes is not built: its folder dist is missing.', `Run ${mend} in ${root}.`);
    return;
  }
  module.enableCompileCache?.();
  if (process.env.DEBUG !== undefined) process.setSourceMapsEnabled(true); // reads a file per module; only stacks need it
  process.env.NODE_ENV ??= 'production';
  const { main } = await import('../dist/src/cli/main.js');
  await main({ root });
}

async function startElsewhere() {
  const { handOver, ownNode } = await import('./own-node.js');
  try {
    await handOver(ownNode(), fileURLToPath(import.meta.url));
  } catch (error) {
    refuse(
      `hermes needs Node ${OLDEST} or later; this is Node ${process.versions.node}, and ${error.message}`,
      'Install Node 24, then try again.',
    );
  }
}

function refuse(message, hint) {
  process.stderr.write(`Error: ${message}\n  ${hint}\n`);
  process.exitCode = CANNOT_START;
}
