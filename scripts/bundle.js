// Bundles every library, so that the package has no dependencies, and merges the many small modules loaded at start-up
// into a few large files. Each bundle replaces the compiler's output for its entry point, and shared chunks go to
// dist/shared.
import { existsSync, readFileSync } from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import { BUNDLED } from './bundled.js';
import { formatLicenses } from './licenses.ts';

/** The libraries try to load these packages for features that hermes does not use. Several are native. */
const OPTIONAL = [
  'react-devtools-core',
  'pg-native',
  '@aws-sdk/credential-providers',
  '@mongodb-js/zstd',
  'gcp-metadata',
  'kerberos',
  'mongodb-client-encryption',
  'snappy',
  'socks',
];

/** Most entry points import some of these small modules, so each would otherwise become a chunk of its own. */
const SMALL_MODULES =
  /\/src\/(base\/(file-error|first-where|fold|format|get-or-create|given|nearest|printable|shell-quote|wrap)|checkers\/(decline|weak)|history\/(event-values|exact-numbers|written))\.ts$/;

/** These must exist once in a process: a class that is compared by identity, and process-wide state. */
const SINGLETONS = /\/base\/(user-error|invocation|secrets)\.ts$/;

/** Matches the declaration of a variable or an empty collection at the top level of a module. */
const MODULE_STATE = /^(?:let |const \w+(?:: [^=]+)? = new (?:Weak)?(?:Set|Map)(?:<.*>)?\(\))/m;

/** The state of these modules is only a cache, a buffer or part of a browser script, so each bundle may have its own copy. */
const CACHES =
  /\/(array-pool|memory|verify-columns|multi-register|prefetch|block-feeder|survey|field-roles|remaining-fields|vocabulary|enforce-constraints|page-parts|drop-root)\.ts$/;

const root = fileURLToPath(new URL('..', import.meta.url));
const externalCache = new Map();

const { output } = await build({
  root,
  configFile: false,
  logLevel: 'warn',
  publicDir: false,
  ssr: { noExternal: true, external: OPTIONAL },
  define: { 'process.env.NODE_ENV': '"production"' },
  plugins: [{ name: 'as-compiled', enforce: 'pre', resolveId: resolveExternal }],
  build: {
    ssr: true,
    outDir: 'dist',
    emptyOutDir: false,
    minify: false,
    target: 'node22',
    rolldownOptions: {
      checks: { pluginTimings: false },
      input: Object.fromEntries(BUNDLED.map((file) => [file, findSource(file)])),
      // V8 inlines a top-level `const` into optimized code, but must load a `var` at every use.
      output: {
        entryFileNames: '[name].js',
        chunkFileNames: 'shared/[name].js',
        topLevelVar: false,
        codeSplitting: { groups: [{ name: 'base', test: SMALL_MODULES }] },
      },
    },
  },
});
const modules = output.flatMap(({ moduleIds = [] }) => moduleIds);
rejectDuplicatedState(modules);
await writeFile(`${root}dist/libraries.md`, formatLicenses(modules));
const emitted = new Set(output.map(({ fileName }) => fileName));
const existing = (await readdir(`${root}dist/shared`)).map((name) => `shared/${name}`);
const stale = [
  ...existing.filter((name) => !emitted.has(name)),
  ...BUNDLED.map((file) => `${file}.js.map`),
];
await Promise.all(stale.map((name) => rm(`${root}dist/${name}`, { force: true })));

/** A bundled module also exists as the compiler's output, and the two copies would not share their state. */
function rejectDuplicatedState(ids) {
  const own = ids.filter(
    (id) => id.startsWith(root) && !id.includes('/node_modules/', root.length - 1),
  );
  const stateful = own.filter(
    (id) => !CACHES.test(id) && MODULE_STATE.test(readFileSync(id, 'utf8')),
  );
  if (stateful.length > 0)
    throw new Error(
      `add these modules to SINGLETONS or to CACHES, because they have state: ${stateful.join(', ')}`,
    );
}

function findSource(file) {
  const path = `${root}${file}.ts`;
  return existsSync(path) ? path : `${path}x`;
}

/**
 * Returns whether a module must stay out of the bundles. The result is cached because each file is imported many times.
 */
function isExternal(id) {
  if (!externalCache.has(id))
    externalCache.set(id, SINGLETONS.test(id) || readFileSync(id, 'utf8').includes('import.meta'));
  return externalCache.get(id);
}

/**
 * Keeps two kinds of modules external: those that locate other files relative to `import.meta`, and the singletons.
 */
async function resolveExternal(specifier, importer) {
  if (importer === undefined || !specifier.startsWith('.')) return null;
  const resolved = await this.resolve(specifier, importer, { skipSelf: true });
  if (!resolved?.id.startsWith(`${root}src/`)) return null;
  if (!isExternal(resolved.id)) return null;
  // The path is made relative to the common directory of the entry points, which `dist` mirrors.
  const id = resolved.id.replace(/\.tsx?$/, '.js');
  return { id, external: 'relative' };
}
