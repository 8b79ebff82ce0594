/**
 * The entry point of the container that copies a Compose project's host files into a volume. Each argument is a host
 * path, which is mounted read-only under /from and is copied under /to with its owners and modes. It prints
 * the paths that are directories as a JSON array.
 */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
} from 'node:fs';
import { dirname } from 'node:path';

const MAX_BYTES = 1024 ** 3;

let bytes = 0;

/** Sockets, pipes and devices are skipped, because they belong to the processes of the host. */
function copy(path: string, root: string): void {
  const from = `/from${path}`;
  const to = `/to${path}`;
  try {
    const stats = lstatSync(from);
    bytes += stats.size;
    if (bytes > MAX_BYTES) {
      process.stderr.write(`with ${root}, they exceed 1 GB\n`);
      process.exit(1);
    }
    if (stats.isDirectory()) mkdirSync(to, { recursive: true });
    else if (stats.isFile()) copyFileSync(from, to);
    else if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
    else return;
    lchownSync(to, stats.uid, stats.gid);
    if (!stats.isSymbolicLink()) chmodSync(to, stats.mode);
    if (stats.isDirectory()) for (const name of readdirSync(from)) copy(`${path}/${name}`, root);
  } catch (error) {
    // The user may be running the same project, whose services can delete a file while it is being copied.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

const paths = process.argv.slice(2);
for (const root of paths.filter((path) => !paths.some((other) => path.startsWith(`${other}/`)))) {
  mkdirSync(dirname(`/to${root}`), { recursive: true });
  copy(root, root);
}
// Docker creates a directory for a bind mount whose source does not exist, so the copy needs one too.
for (const path of paths)
  if (!existsSync(`/to${path}`)) mkdirSync(`/to${path}`, { recursive: true });
// A path through a symbolic link is omitted, because the link may lead out of the copy.
const directories = paths.filter(
  (path) => realpathSync(`/to${path}`) === `/to${path}` && lstatSync(`/to${path}`).isDirectory(),
);
process.stdout.write(JSON.stringify(directories));
