/** Re-exports jiti with its compiler. Import this module on demand, because it is large. */
export { createJiti } from 'jiti/static';
