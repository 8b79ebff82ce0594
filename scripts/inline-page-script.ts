import type { Plugin } from 'vite';
import { PAGE_SCRIPT } from '../src/report/html/page-script.ts';

/** Embeds the script of the reports, because neither the package nor the playground can read its source files. */
export const inlinePageScript: Plugin = {
  name: 'inline-page-script',
  load: {
    filter: { id: /\/src\/report\/html\/page-script\.ts$/ },
    handler: () => `export const PAGE_SCRIPT = ${JSON.stringify(PAGE_SCRIPT)};`,
  },
};
