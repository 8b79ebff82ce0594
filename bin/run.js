#!/usr/bin/env node
// The launcher. An older Node must be able to parse and link it, so that it can report the version.
import { existsSync, readFileSync } from 'node:fs';
import module from 'node:module';
import { fileURLToPath } from 'node:url';
import { OLDEST, versionError } from './oldest-node.cjs';

const CANNOT_START = 254; // The exit code for user errors; src/cli/exit-status.ts lists all codes.
const root = fileURLToPath(new URL('..', import.meta.url));

// Bun also reports a version of Node, but it cannot supervise a cluster.
if (process.versions.bun !== undefined)
  fail(
    `hermes needs Node ${OLDEST} or later; this is Bun ${process.versions.bun}.`,
    'Put Node in the PATH, and run bunx --no-install hermes without --bun.',
  );
else if (versionError !== undefined) fail(versionError);
else await start();

async function start() {
  const built = ['src/cli/main.js', 'commands'].map((part) => `${root}dist/${part}`);
  if (!built.every((path) => existsSync(path))) {
    const fix = existsSync(`${root}node_modules`) ? 'npm run build' : 'npm ci';
    fail('hermes is not built: the dist directory is missing.', `Run ${fix} in ${root}.`);
    return;
  }
  module.enableCompileCache();
  // Source maps cost one file read per module and only improve stack traces.
  if (process.env.DEBUG !== undefined) module.setSourceMapsSupport(true, { nodeModules: true });
  const { main } = await import('../dist/src/cli/main.js');
  const versionFile = `${root}dist/version.txt`;
  const version = existsSync(versionFile) ? readFileSync(versionFile, 'utf8') : undefined;
  await main({ root, version });
}

function fail(...lines) {
  process.stderr.write(`Error: ${lines.join('\n  ')}\n`);
  process.exitCode = CANNOT_START;
}
