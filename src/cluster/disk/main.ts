/** The entry point of a node's disk agent. It runs itself with `serve` for the FUSE server of each directory. */
import { serveDisk } from './agent.ts';
import { openDirectories } from './data-directories.ts';
import { runServer } from './fuse/server.ts';

const [mode, ...directories] = process.argv.slice(2);
const [first] = directories;

if (mode === 'serve' && first !== undefined) await runServer(first);
else if ((mode === 'mounted' || mode === 'plain') && first !== undefined)
  await serveDisk(openDirectories(directories, mode));
else {
  process.stderr.write('Usage: node main.ts mounted|plain DIRECTORY...\n');
  process.exitCode = 2;
}
