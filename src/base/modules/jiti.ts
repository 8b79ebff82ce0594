/** Of its own, so that the build can put it and the compiler that it brings into one file (`scripts/bundle.js`). */
export { createJiti } from 'jiti/static';
