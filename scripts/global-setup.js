// Prepares what all tests share.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = new URL('../', import.meta.url);

export default function setup({ config }) {
  if (!config.coverage.enabled) enableCompileCache();
  // The workers are killed at the end, so they cannot remove a directory that several test files use.
  const scratch = mkdtempSync(join(tmpdir(), 'hermes-scratch-'));
  process.env.HERMES_TEST_SCRATCH = scratch;
  return () => rmSync(scratch, { recursive: true, force: true });
}

// Enables Node's compile cache for the hundreds of processes that the tests start, which removes most of their start-up
// cost. The cache is disabled under coverage because it distorts the counts.
function enableCompileCache() {
  process.env.NODE_COMPILE_CACHE = fileURLToPath(new URL('node_modules/.compile-cache', root));
  // Node writes the cache only on a normal exit, but the tests kill their replicas. To fill the cache, start one
  // replica from the sources and one from the build with an unknown flag, which makes them exit normally.
  for (const entry of ['src/kv/server/main.ts', 'dist/src/kv/server/main.js'])
    spawnSync(process.execPath, [fileURLToPath(new URL(entry, root)), '--end'], {
      stdio: 'ignore',
    });
}
