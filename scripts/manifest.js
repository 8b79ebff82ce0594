// The last build step. It removes compiled files whose sources no longer exist, which would keep deleted commands
// alive, and writes oclif.manifest.json, which oclif prefers to scanning dist/commands. With --remove it is the first
// step and deletes the manifest, so that a failed build leaves no stale command list.
import { existsSync, globSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { Plugin } from '@oclif/core';

const root = fileURLToPath(new URL('..', import.meta.url));

const manifest = `${root}oclif.manifest.json`;

if (process.argv.includes('--remove')) {
  rmSync(manifest, { force: true });
} else {
  removeStale();
  await writeManifest();
}

function removeStale() {
  for (const output of globSync('dist/{src,commands,workloads,targets}/**/*.{js,js.map,d.ts}', {
    cwd: root,
  })) {
    const source = output.replace(/^dist./, '').replace(/\.(js|js\.map|d\.ts)$/, '');
    const isOrphan = !existsSync(`${root}${source}.ts`) && !existsSync(`${root}${source}.tsx`);
    if (isOrphan) rmSync(`${root}${output}`);
  }
}

async function writeManifest() {
  const plugin = new Plugin({
    root,
    type: 'core',
    ignoreManifest: true,
    errorOnManifestCreate: true,
    respectNoCacheDefault: true,
  });
  await plugin.load();
  await writeFile(manifest, JSON.stringify(plugin.manifest));
}
