// Part of a build: dist/page.html, hermes in a browser. One file that holds all it needs, made from the same modules
// as the commands; what only Node has is replaced by the files below.
import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { type Plugin, type Rolldown, build } from 'vite';
import { PAGE_SCRIPT } from '../src/report/html/page-script.ts';
import { policyOf } from '../src/report/html/policy.ts';
import { STYLE } from '../src/web/playground/style.ts';
import { formatLicenses } from './licenses.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const inPage = (name: string): string => `${root}src/web/playground/instead/${name}.ts`;

/** What stands in for modules of Node, and for those of ours that rest on it. */
const INSTEAD: Readonly<Record<string, string>> = {
  'node:buffer': inPage('buffer'),
  'node:path': inPage('path'),
  'node:timers/promises': inPage('timers'),
  [`${root}src/history/blocks.ts`]: inPage('blocks'),
  [`${root}src/history/scratch-file.ts`]: inPage('scratch-file'),
  [`${root}src/report/columns.ts`]: inPage('columns'),
  [`${root}src/checkers/analyze/node-logs.ts`]: inPage('node-logs'),
  [`${root}src/checkers/analyze/user-modules.ts`]: inPage('user-modules'),
};

/** The only script that reports bring, so that their policy is known beforehand. */
const POLICY = `export const policyOf = () => ${JSON.stringify(policyOf(PAGE_SCRIPT))};`;

/** Modules of which the page takes what they come to, and not what they need for it. */
const FINISHED: Readonly<Record<string, () => Promise<string>>> = {
  [`${root}src/report/html/policy.ts`]: async () => POLICY,
  [`${root}src/web/playground/watch/findings.ts`]: async () => {
    const { FINDING_STORIES } = await import('../src/web/playground/watch/findings.ts');
    return `export const FINDING_STORIES = ${JSON.stringify(FINDING_STORIES)};`;
  },
};
const FINISHED_MARK = '\0finished:';

/** Globals of Node: a free one gets a name that is found in the bundle. */
const GLOBALS = ['process', 'global', 'setImmediate', '__dirname', '__filename'];
const MARK = 'ONLY_IN_NODE_';

/** The script of the page, or of another entry. Throws where something in it needs Node. */
export async function bundle(
  entry = `${root}src/web/playground/main.tsx`,
): Promise<Rolldown.OutputChunk> {
  const built = await build({
    root,
    configFile: false,
    logLevel: 'error',
    publicDir: false,
    plugins: [insteadOfNode],
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    build: {
      write: false,
      target: 'es2024',
      modulePreload: false,
      rolldownOptions: {
        checks: { pluginTimings: false },
        input: entry,
        treeshake: { propertyReadSideEffects: false, unknownGlobalSideEffects: false },
        transform: {
          inject: { Buffer: [inPage('buffer'), 'Buffer'] },
          define: Object.fromEntries(GLOBALS.map((name) => [name, `${MARK}${name}`])),
        },
        output: {
          format: 'iife',
          codeSplitting: false,
          globals: (id) => `${MARK}${id.replace(/\W/g, '_')}`,
        },
      },
    },
  });
  const [chunk] = (built as Rolldown.RolldownOutput).output;
  const missing = new Set(chunk.code.match(new RegExp(`(?<=${MARK})\\w+`, 'g')));
  if (missing.size > 0) throw new Error(`the page would need ${[...missing].join(', ')} of Node`);
  return chunk;
}

const insteadOfNode: Plugin = {
  name: 'instead-of-node',
  enforce: 'pre',
  async resolveId(specifier, importer) {
    const found = specifier.startsWith('.')
      ? ((await this.resolve(specifier, importer, { skipSelf: true }))?.id ?? specifier)
      : specifier;
    if (Object.hasOwn(FINISHED, found)) return FINISHED_MARK + found;
    const other = INSTEAD[found];
    if (other !== undefined) return other;
    // What is not used of it falls away.
    return specifier.startsWith('node:')
      ? { id: specifier, external: true, moduleSideEffects: false }
      : null;
  },
  load: (id) =>
    id.startsWith(FINISHED_MARK) ? FINISHED[id.slice(FINISHED_MARK.length)]?.() : null,
};

/** The whole file. Its policy lets its own script run, here and as a worker, and nothing be asked of the network. */
export async function pageText() {
  const { code, moduleIds } = await bundle();
  // The page is published by itself, so it must carry the notices. They must not end their comment.
  const licenses = formatLicenses(moduleIds).replaceAll(/--(?=!?>)/g, '-- ');
  const script = code.replaceAll('</script', '<\\/script').replaceAll('<!--', '<\\!--');
  const hashes = [script, PAGE_SCRIPT].map(
    (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`,
  );
  const policy = `default-src 'none'; style-src 'unsafe-inline'; script-src ${hashes.join(' ')}; worker-src blob:; img-src data:; base-uri 'none'; form-action 'none'`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>hermes: watch replicated systems break, and check what clients saw</title>
<style>${STYLE}</style>
</head>
<body>
<noscript>This page judges and simulates by itself, and needs JavaScript for it.</noscript>
<script>${script}</script>
<!--
${licenses}-->
</body>
</html>
`;
}

if (import.meta.main) {
  await mkdir(`${root}dist`, { recursive: true });
  await writeFile(`${root}dist/page.html`, await pageText());
}
