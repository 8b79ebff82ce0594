/**
 * Bundles hermes and its libraries, so that the package has no dependencies and each module exists once. Entry points
 * keep their paths under `dist`, and the code that they share goes to `dist/src/chunks`.
 */
import { type Plugin, type Rolldown, build, minify, normalizePath } from 'vite';
import { assignChunks } from './chunks.ts';
import { findEntryPoints } from './entry-points.ts';
import { inlineFacades } from './inline-facades.ts';
import { inlinePageScript } from './inline-page-script.ts';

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

/** A generated module that exports the URL of `dist`. */
const DIST_URL = '\0dist-url';

/** Writes the bundle and returns the paths of its modules. `root` ends with a slash. */
export async function writeBundle(root: string, plugins: Plugin[]): Promise<string[]> {
  const entries = findEntryPoints(root).map(normalizePath);
  let chunks = new Map<string, string>();
  const planChunks: Plugin = {
    name: 'plan-chunks',
    buildEnd() {
      chunks = assignChunks(this, root).set(DIST_URL, 'dist-url');
    },
  };
  const { output } = (await build({
    root,
    configFile: false,
    logLevel: 'warn',
    publicDir: false,
    ssr: { noExternal: true, external: OPTIONAL },
    define: { 'process.env.NODE_ENV': '"production"' },
    plugins: [
      inlinePageScript,
      preserveModuleUrls(root),
      planChunks,
      minifyChunks,
      inlineFacades,
      plugins,
    ],
    build: {
      ssr: true,
      ssrEmitAssets: true,
      emptyOutDir: false,
      minify: false,
      sourcemap: true,
      // An older Node parses the library before the version check runs, so `using` must be compiled to ES2025.
      target: ['node26', 'es2025'],
      rolldownOptions: {
        checks: { pluginTimings: false, ineffectiveDynamicImport: false },
        input: Object.fromEntries(
          entries.map((file) => [file.replace(/\.tsx?$/, ''), root + file]),
        ),
        onLog(level, log, report) {
          // The SBOM plugin looks for every bundler that it supports.
          if (!log.message.includes('auto-registration of tool "rollup"')) report(level, log);
        },
        preserveEntrySignatures: 'allow-extension',
        output: {
          entryFileNames: '[name].js',
          chunkFileNames: 'src/chunks/[name]-[hash].js',
          comments: false,
          minify: false,
          sourcemapExcludeSources: true,
          // V8 inlines a top-level `const` into optimized code, but must load a `var` at every use.
          topLevelVar: false,
          codeSplitting: {
            includeDependenciesRecursively: false,
            groups: [{ name: (id) => chunks.get(id) }],
          },
        },
      },
    },
  })) as Rolldown.RolldownOutput;
  return output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
}

/** Gives each module the `import.meta.url` that it would have as a separate file, so that relative paths still work. */
function preserveModuleUrls(root: string): Plugin {
  const filter = { id: /^\0dist-url$/ };
  return {
    name: 'preserve-module-urls',
    resolveId: { filter, handler: () => DIST_URL },
    load: { filter, handler: () => "export default new URL('../../', import.meta.url);" },
    transform: {
      filter: { id: /\.tsx?$/, code: /(?<!`)import\.meta/ },
      handler(code, id) {
        if (/(?<!`)import\.meta(?!\.url)/.test(code))
          this.error('Only import.meta.url is supported.');
        const path = JSON.stringify(id.replace(root, '').replace(/\.tsx?$/, '.js'));
        const body = code.replaceAll('import.meta.url', `new URL(${path}, distUrl).href`);
        return { code: `${body}\nimport distUrl from ${JSON.stringify(DIST_URL)};`, map: null };
      },
    },
  };
}

/** Our own code keeps its lines and the names of its functions and classes, so that stack traces stay readable. */
const minifyChunks: Plugin = {
  name: 'minify-chunks',
  async renderChunk(text, { name, moduleIds }) {
    if (moduleIds.length === 0) return null;
    const isLibrary = name.startsWith('library-');
    const { code, map, errors } = await minify('chunk.js', text, {
      module: true,
      compress: isLibrary && { target: 'node26', keepNames: { function: true, class: true } },
      mangle: { keepNames: true },
      codegen: { removeWhitespace: isLibrary },
      sourcemap: !isLibrary,
    });
    for (const { message } of errors) this.error(message);
    return { code, map: map ?? { mappings: '' } };
  },
};
