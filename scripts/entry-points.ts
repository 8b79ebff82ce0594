/** Finds the modules that are loaded by path at run time, and must therefore keep their own files in the build. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const SOURCES = '{src,commands,workloads,targets}/**/*.{ts,tsx}';
const NOT_BUILT = ['**/*.{test,case,bench}.*', 'src/web/playground/**'];
const PROGRAMS = ['src/api*.ts', 'src/**/main.ts', 'src/**/inside/*.ts', 'examples/maelstrom/*.ts'];

/** Matches a constant path in `` `./worker${extname(import.meta.url)}` `` or `new URL('./worker.js', import.meta.url)`. */
const REFERENCE =
  /`([\w./-]+)\$\{extname\(import\.meta\.url\)\}`|'([\w./-]+)\.js',\s*import\.meta\.url/g;

/**
 * Returns the paths, relative to `root`, of the programs, the modules with a default export (commands, workloads,
 * targets and drivers), and the modules that others locate through `import.meta.url`. Throws if one is missing.
 */
export function findEntryPoints(root: string): string[] {
  const options = { cwd: root, exclude: NOT_BUILT };
  const entries = new Set(globSync(PROGRAMS, options));
  for (const file of globSync(SOURCES, options)) {
    const text = readFileSync(join(root, file), 'utf8');
    if (/^export (?:default |\{[^}]*\bdefault\s*[,}])/m.test(text)) entries.add(file);
    for (const [, template, literal] of text.matchAll(REFERENCE)) {
      const path = join(dirname(file), `${template ?? literal}.ts`);
      if (!existsSync(join(root, path))) throw new Error(`${file} refers to the missing ${path}.`);
      entries.add(path);
    }
  }
  return [...entries].toSorted();
}
