/** The browser substitute for the parts of `node:path` that histories and reports use. */
export { basename, relative } from 'pathe';
