/** Re-exports execa. It is imported lazily, so that commands that run no external program do not load it. */
export { execa } from 'execa';
