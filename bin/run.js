#!/usr/bin/env node
// The launcher. It is plain JavaScript that Node 20 can parse, so that it can re-execute under a newer Node.
import { existsSync } from 'node:fs';
// Node 20 does not export enableCompileCache, so a named import would fail at link time.
import module from 'node:module';
import { fileURLToPath } from 'node:url';
import { OLDEST, isTooOld } from './oldest-node.cjs';

const CANNOT_START = 254; // The exit code for user errors; src/cli/exit-status.ts lists all codes.
const root = fileURLToPath(new URL('..', import.meta.url));

// Bun also reports a version of Node, but it cannot supervise a cluster.
if (process.versions.bun !== undefined)
  fail(
    `hermes needs Node ${OLDEST} or later; this is Bun ${process.versions.bun}.`,
    'Put Node in the PATH, and run bunx --no-install hermes without --bun.',
  );
else if (isTooOld) await reexecute();
else await start();

async function start() {
  if (process.env.HERMES_HANDED_OVER !== undefined) (await import('./own-node.js')).followParent();
  const built = ['src/cli/main.js', 'commands'].map((part) => `${root}dist/${part}`);
  if (!built.every((path) => existsSync(path))) {
    const fix = existsSync(`${root}node_modules`) ? 'npm run build' : 'npm ci';
    fail('hermes is not built: the dist directory is missing.', `Run ${fix} in ${root}.`);
    return;
  }
  module.enableCompileCache?.();
  // Source maps cost one file read per module and only improve stack traces.
  if (process.env.DEBUG !== undefined) process.setSourceMapsEnabled(true);
  const { main } = await import('../dist/src/cli/main.js');
  await main({ root });
}

async function reexecute() {
  const { handOver, ownNode } = await import('./own-node.js');
  try {
    await handOver(ownNode(), fileURLToPath(import.meta.url));
  } catch (error) {
    fail(
      `hermes needs Node ${OLDEST} or later; this is Node ${process.versions.node}, and ${error.message}`,
      'Install Node 24, then try again.',
    );
  }
}

function fail(message, hint) {
  process.stderr.write(`Error: ${message}\n  ${hint}\n`);
  process.exitCode = CANNOT_START;
}
