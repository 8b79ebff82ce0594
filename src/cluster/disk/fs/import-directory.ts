/** Fills a file system with the contents of a real directory. Existing files become backing files where they are. */
import { type BigIntStats, lstatSync, readdirSync, readlinkSync } from 'node:fs';
import type { FileSystem } from './file-system.ts';
import type { Inode } from './inode.ts';

/** Imports `directory`, except for its entry `excluded`. Everything imported is durable. */
export function importDirectory(fs: FileSystem, directory: string, excluded: string): void {
  const hardLinks = new Map<string, Inode>();

  const importEntries = (parent: Inode, parentPath: Buffer): void => {
    for (const name of readdirSync(parentPath, 'latin1').sort()) {
      if (parent === fs.root && name === excluded) continue;
      const path = Buffer.concat([parentPath, Buffer.from(`/${name}`, 'latin1')]);
      const stats = lstatSync(path, { bigint: true });
      const key = `${stats.dev}:${stats.ino}`;
      const inode = hardLinks.get(key) ?? importInode(path, stats);
      if (!stats.isDirectory() && stats.nlink > 1n) hardLinks.set(key, inode);
      parent.entries.set(name, inode);
      inode.location = { directory: parent, name };
      inode.links += 1;
    }
  };

  const importInode = (path: Buffer, stats: BigIntStats): Inode => {
    const inode = stats.isFile()
      ? fs.allocate(0, fs.root, { path, exists: true }, Number(stats.size))
      : fs.allocate(0, fs.root);
    copyAttributes(inode, stats);
    if (stats.isSymbolicLink()) inode.target = readlinkSync(path, 'latin1');
    if (stats.isDirectory()) importEntries(inode, path);
    return inode;
  };

  copyAttributes(fs.root, lstatSync(directory, { bigint: true }));
  importEntries(fs.root, Buffer.from(directory));
}

function copyAttributes(inode: Inode, stats: BigIntStats): void {
  inode.mode = Number(stats.mode);
  inode.uid = Number(stats.uid);
  inode.gid = Number(stats.gid);
  inode.rdev = Number(stats.rdev);
  inode.atime = stats.atimeNs;
  inode.mtime = stats.mtimeNs;
  inode.ctime = stats.ctimeNs;
}
