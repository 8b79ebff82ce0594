/** A separate module, so that the build can bundle jiti and its compiler into one file (`scripts/bundle.js`). */
export { createJiti } from 'jiti/static';
