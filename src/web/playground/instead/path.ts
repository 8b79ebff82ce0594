/** `node:path` in a browser, as far as histories and reports need it. */
export { basename, relative } from 'pathe';
