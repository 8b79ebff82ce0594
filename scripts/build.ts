/** Builds `dist` and `oclif.manifest.json`. It does not check types. */
import { globSync, readFileSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { Plugin } from '@oclif/core';
import { build } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';
import sbom from 'rollup-plugin-sbom';
import { normalizePath } from 'vite';
import { HOST_ENTRIES, programFiles } from '../src/cluster/docker/image/program-files.ts';
import { pageText } from './bundle-page.ts';
import { writeBundle } from './bundle.ts';
import { formatLicenses } from './licenses.ts';
import { findVersion } from './version.ts';

const root = normalizePath(fileURLToPath(new URL('..', import.meta.url)));
const manifest = `${root}oclif.manifest.json`;

for (const path of [manifest, `${root}dist`]) await rm(path, { recursive: true, force: true });
await Promise.all([writeDeclarations(), writeCode(), writeTranscripts()]);
// This throws if the code for containers or remote hosts lacks a file or imports a package.
for (const entries of [undefined, HOST_ENTRIES]) programFiles(`${root}dist/src`, entries, '.js');
await writeManifest();
await writeFile(`${root}dist/version.txt`, findVersion(root));

/** Writes the playground and the bundle, with one SBOM for both. */
async function writeCode(): Promise<void> {
  type Options = NonNullable<Parameters<typeof sbom>[0]>;
  const options: Options = {
    outDir: '.',
    outFilename: 'sbom.cdx',
    includeWellKnown: false,
    specVersion: '1.6',
    saveTimestamp: false,
  };
  let addPage: Options['afterCollect'] = () => {};
  const afterCollect: Options['afterCollect'] = ({ components }) => {
    addPage = (bom) => {
      const known = new Set(Array.from(bom.components, ({ purl }) => String(purl)));
      for (const component of components)
        if (!known.has(String(component.purl))) bom.components.add(component);
    };
  };
  const page = await pageText([sbom({ ...options, afterCollect })]);
  const modules = await writeBundle(root, [sbom({ ...options, afterCollect: addPage })]);
  await writeFile(`${root}dist/page.html`, page);
  await writeFile(`${root}dist/libraries.md`, formatLicenses(modules));
}

/** `hermes replay` reads its named traces from the transcripts. One file for each protocol keeps the package small. */
async function writeTranscripts(): Promise<void> {
  for (const directory of globSync('src/kv/protocols/*/scripts', { cwd: root })) {
    const files = globSync(`${directory}/*.txt`, { cwd: root }).toSorted();
    const texts = files.map((file) => readFileSync(root + file, 'utf8'));
    await mkdir(`${root}dist/${directory}`, { recursive: true });
    await writeFile(`${root}dist/${directory}/all.txt`, texts.join('\n'));
  }
}

async function writeDeclarations(): Promise<void> {
  const logger = { info() {}, warn() {}, error: console.error };
  await build({
    input: [`${root}src/api.ts`, `${root}src/api-check.ts`],
    platform: 'node',
    checks: { pluginTimings: false },
    plugins: [dts({ tsconfig: `${root}tsconfig.build.json`, dtsOnly: true, logger })],
    output: { dir: `${root}dist/src` },
  });
}

/** With a manifest, oclif loads only the command that it runs. */
async function writeManifest(): Promise<void> {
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
