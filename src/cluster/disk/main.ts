/** The entry point of a node's disk agent. For each directory, it runs itself with `serve` as the FUSE server, and with `watch` in a thread. */
import { serveDisk } from './agent.ts';
import { openDirectories } from './data-directories.ts';
import { runServer } from './fuse/server.ts';
import { runSyncWatcher } from './fuse/sync-watcher.ts';

const [mode, ...directories] = process.argv.slice(2);
const [first] = directories;

if (mode === 'serve' && first !== undefined) await runServer(first);
else if (mode === 'watch' && first !== undefined) runSyncWatcher(first);
else if ((mode === 'mounted' || mode === 'plain') && first !== undefined)
  await serveDisk(openDirectories(directories, mode));
else {
  process.stderr.write('Usage: node main.ts mounted|plain DIRECTORY...\n');
  process.exitCode = 2;
}
