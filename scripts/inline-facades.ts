import { basename } from 'node:path';
import type { Plugin } from 'vite';

const FACADE = /^import \{ ([^}]+) \} from "\.\/([^"/]+)";\s+export \{ ([\w$, ]+) \};\s*$/;

/**
 * Removes the chunks that only rename the exports of another chunk for a dynamic import. Rolldown does so itself unless
 * a module uses top-level await, which Ink does.
 */
export const inlineFacades: Plugin = {
  name: 'inline-facades',
  generateBundle(_, bundle) {
    const chunks = Object.values(bundle).filter((file) => file.type === 'chunk');
    const facades = new Map<string, (directory: string) => string>();
    const needed = new Set(
      chunks.flatMap(({ name, imports, dynamicImports }) =>
        name.startsWith('library-') ? [...imports, ...dynamicImports] : imports,
      ),
    );
    for (const { code, fileName, isEntry } of chunks) {
      const [, imported, target, exported = ''] = FACADE.exec(code) ?? [];
      if (isEntry || imported === undefined || needed.has(fileName)) continue;
      const rename = `({ ${imported.replaceAll(' as ', ': ')} }) => ({ ${exported.replaceAll(/([\w$]+) as ([\w$]+)/g, '$2: $1')} })`;
      facades.set(
        basename(fileName),
        (directory) => `import("${directory}${target}").then(${rename})`,
      );
      delete bundle[fileName];
    }
    for (const chunk of chunks.filter(({ dynamicImports }) => dynamicImports.length > 0)) {
      const code = chunk.code.replaceAll(
        /\bimport\("([^"]*\/)([^"/]+)"\)/g,
        (call, directory: string, file: string) => facades.get(file)?.(directory) ?? call,
      );
      for (const file of chunk.dynamicImports.map((path) => basename(path)))
        if (facades.has(file) && code.includes(file))
          this.error(`${chunk.fileName} still imports ${file}.`);
      chunk.code = code;
    }
  },
};
