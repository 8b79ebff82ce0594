// Builds dist/page.html, the self-contained browser playground. It uses the same modules as the commands, with browser
// substitutes for those that need Node.
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { type Plugin, type Rolldown, build } from 'vite';
import { PAGE_SCRIPT } from '../src/report/html/page-script.ts';
import { buildPolicy } from '../src/report/html/policy.ts';
import { STYLE } from '../src/web/playground/style.ts';
import { inlinePageScript } from './inline-page-script.ts';
import { formatLicenses } from './licenses.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const substitutePath = (name: string): string => `${root}src/web/playground/instead/${name}.ts`;

/** The browser substitutes for Node's built-in modules and for our modules that depend on them. */
const SUBSTITUTES: Readonly<Record<string, string>> = {
  'node:buffer': substitutePath('buffer'),
  'node:path': substitutePath('path'),
  'node:timers/promises': substitutePath('timers'),
  [`${root}src/base/fold.ts`]: substitutePath('fold'),
  [`${root}src/history/blocks.ts`]: substitutePath('blocks'),
  [`${root}src/history/scratch-file.ts`]: substitutePath('scratch-file'),
  [`${root}src/history/etcd-directory.ts`]: substitutePath('etcd-report'),
  [`${root}src/history/maelstrom-run.ts`]: substitutePath('maelstrom-run'),
  [`${root}src/history/import/tools/etcd-report.ts`]: substitutePath('etcd-report'),
  [`${root}src/report/columns.ts`]: substitutePath('columns'),
  [`${root}src/report/failure-context.ts`]: substitutePath('failure-context'),
  [`${root}src/checkers/analyze/node-logs.ts`]: substitutePath('node-logs'),
  [`${root}src/checkers/analyze/user-modules.ts`]: substitutePath('user-modules'),
};

/** Reports contain only one script, so their content security policy can be computed at build time. */
const POLICY = `export const buildPolicy = () => ${JSON.stringify(buildPolicy(PAGE_SCRIPT))};`;

/** Modules that are evaluated at build time, so that the page includes their values but not their dependencies. */
const PRECOMPUTED: Readonly<Record<string, () => Promise<string>>> = {
  [`${root}src/report/html/policy.ts`]: async () => POLICY,
  [`${root}src/web/playground/watch/findings.ts`]: async () => {
    const { FINDING_STORIES } = await import('../src/web/playground/watch/findings.ts');
    return `export const FINDING_STORIES = ${JSON.stringify(FINDING_STORIES)};`;
  },
  'virtual:check-flags': async () => {
    const { default: command } = await import('../commands/check.ts');
    const entries = Object.entries(command.flags).map(async ([name, flag]) => {
      // Only its parser shows that a flag is an integer.
      const value: unknown = await flag.parse('1' as never, {} as never, flag as never);
      return [name, { ...flag, description: undefined, isInteger: typeof value === 'number' }];
    });
    const definitions: unknown = Object.fromEntries(await Promise.all(entries));
    return `export const DEFINITIONS = ${JSON.stringify(definitions)};`;
  },
};
const PRECOMPUTED_PREFIX = '\0finished:';

/**
 * Node's global variables. References to them are renamed with a marker, so that the build can detect any that remain
 * in the browser bundle.
 */
const GLOBALS = ['process', 'global', 'setImmediate', '__dirname', '__filename'];
const MARK = 'ONLY_IN_NODE_';

/** Bundles the page's script or another entry point. Throws if the result depends on Node. */
export async function bundle(
  entry = `${root}src/web/playground/main.tsx`,
  plugins: Plugin[] = [],
): Promise<Rolldown.OutputChunk> {
  const buildOutput = await build({
    root,
    configFile: false,
    logLevel: 'error',
    publicDir: false,
    plugins: [substituteNodeModules, inlinePageScript, plugins],
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    build: {
      write: false,
      target: 'es2025',
      modulePreload: false,
      rolldownOptions: {
        checks: { pluginTimings: false },
        input: entry,
        treeshake: { propertyReadSideEffects: false, unknownGlobalSideEffects: false },
        transform: {
          inject: { Buffer: [substitutePath('buffer'), 'Buffer'] },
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
  const [chunk] = (buildOutput as Rolldown.RolldownOutput).output;
  const nodeOnlyNames = new Set(chunk.code.match(new RegExp(`(?<=${MARK})\\w+`, 'g')));
  if (nodeOnlyNames.size > 0)
    throw new Error(`The page depends on Node-only APIs: ${[...nodeOnlyNames].join(', ')}.`);
  return chunk;
}

const substituteNodeModules: Plugin = {
  name: 'instead-of-node',
  enforce: 'pre',
  async resolveId(specifier, importer) {
    const resolvedId = specifier.startsWith('.')
      ? ((await this.resolve(specifier, importer, { skipSelf: true }))?.id ?? specifier)
      : specifier;
    if (Object.hasOwn(PRECOMPUTED, resolvedId)) return PRECOMPUTED_PREFIX + resolvedId;
    const substitute = SUBSTITUTES[resolvedId];
    if (substitute !== undefined) return substitute;
    // Unused imports of Node's modules are removed by tree shaking.
    return specifier.startsWith('node:')
      ? { id: specifier, external: true, moduleSideEffects: false }
      : null;
  },
  load: (id) =>
    id.startsWith(PRECOMPUTED_PREFIX) ? PRECOMPUTED[id.slice(PRECOMPUTED_PREFIX.length)]?.() : null,
};

/**
 * Returns the complete HTML file. Its content security policy allows its own script, also as a worker, and forbids
 * network access.
 */
export async function pageText(plugins: Plugin[] = []): Promise<string> {
  const { code, moduleIds } = await bundle(undefined, plugins);
  // The page is published on its own, so it must carry the licence notices. They go in an HTML comment, so any `-->` in
  // them is escaped.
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
<noscript>This page checks histories and runs simulations in the browser, so it requires JavaScript.</noscript>
<script>${script}</script>
<!--
${licenses}-->
</body>
</html>
`;
}
