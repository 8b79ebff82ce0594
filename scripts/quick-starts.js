// Before all tests: the programs that they start, hundreds of times, find their sources compiled, which saves
// most of what a start costs. Not where coverage is counted, which the cache would blur.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const root = new URL('../', import.meta.url);

export default function setup({ config }) {
  if (config.coverage.enabled) return;
  process.env.NODE_COMPILE_CACHE = fileURLToPath(new URL('node_modules/.compile-cache', root));
  // Node writes the cache when a process ends by itself, and the tests kill replicas. This one knows no such flag.
  const replica = fileURLToPath(new URL('src/kv/server/main.ts', root));
  spawnSync(process.execPath, [replica, '--end'], { stdio: 'ignore' });
}
